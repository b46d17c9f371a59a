package cli

// userCodes cover authentication and authorization.
var userCodes = []codeHelp{
	{"token token_id", "The token is missing, unknown, expired or revoked.", "Log in again: `paas login URL`; or ask an admin for a token: `paas token create --name NAME`"},
	{"one_time_token", "A token that works once was used for something else than logging in.", "Log in with it: `paas login URL --token TOKEN`"},
	{"token_name token_exists scope ttl expires_at", "A token needs a name of its own, a scope and a time that it is good for.", "For example: `paas token create --name ci --scope deploy --ttl 30d`"},
	{"role access group", "Your role does not allow this, or there is no such role.", "Ask an owner for another one. Roles are viewer, developer, operator and owner: `paas help users`"},
	{"role_covered", "The person may do as much everywhere, so a role in one app changes nothing.", "Change what they may do everywhere: `paas users set NAME --role viewer`"},
	{"no_role", "The identity provider knows you, and you have no role here.", "Ask an owner to let you in: `paas users invite NAME --role developer`"},
	{"user user_name", "There is no such person, or the name is not valid. It is an email address or a short name in lower-case letters.", "List them: `paas users`"},
	{"user_exists users", "There is a person of that name, or there are as many as a cluster can have.", "Change their role instead: `paas users set NAME --role developer`"},
	{"last_owner", "Nobody could let others in any more.", "Make another person an owner first: `paas users set NAME --role owner`"},
	{"password wrong_password no_password", "The password is wrong, too short, or there is none yet.", "Who forgot it asks an owner for a new invitation: `paas users invite NAME`"},
	{"wrong_code code_used second_factor no_second_factor", "The code is wrong, was used already, or there is no second factor.", "Wait for the app's next code. Who lost the device asks an owner: `paas users reset-login NAME`"},
	{"passkey wrong_passkey passkey_used", "The passkey is not one of yours here, or its answer does not count.", "Use another way to log in. Passkeys belong to the dashboard's address."},
	{"ticket form device not_allowed_yet", "The login took too long, or nobody agreed to it in a browser yet.", "Begin again: `paas login URL`"},
	{"sign_in account provider issuer client_id client_secret redirect domains session", "Logging in through the identity provider did not work, or it is not set up completely.", "An owner sees its settings: `paas users provider`; and changes them: `paas help users provider set`"},
	{"no_person key", "The caller is a token without a person, and this belongs to people.", "Log in as a person: `paas login URL`"},
	{"ca ca_fingerprint ca_file", "The server's certificate is not signed by the authority that was named, or the authority cannot be read.", "Copy the whole line with --ca-fingerprint: an owner gets it from `paas users invite NAME`"},
	{"context home", "No cluster is chosen, or the file with contexts cannot be read. Of a build: a link leads out of the source, or the source is too large.", "List contexts: `paas context`; log in to one: `paas login URL`; or start one here: `paas up --detach`"},
	{"server url", "The address is missing or is no server's. Tokens are sent over TLS alone, but for this host.", "An address looks like https://192.0.2.10:7443"},
	{"passphrase backup", "The passphrase is wrong or too short, or the file is no backup that this version can read.", "Check a file: `paas backup verify FILE`"},
}
