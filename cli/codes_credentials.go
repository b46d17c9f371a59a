package cli

// credentialCodes cover CI rules, SSH keys and the GitHub App.
var credentialCodes = []codeHelp{
	{"claim ci_rule", "A claim of a CI rule is missing or invalid, several rules match a job, or the rule was revoked.",
		"See the claims of each CI system: `paas help token allow`"},
	{"id_token", "The CI job has no OIDC token, or the token is invalid, expired, for another audience, or matches no rule.",
		"Compare the reason with the rules in `paas token list --json`. To set up a job, see: `paas help login`"},
	{"ssh_key ssh_key_exists", "The SSH public key is invalid, unknown, expired or already in use.",
		"List your keys: `paas keys list`"},
	{"ssh_server ssh_command", "No server accepts SSH, or the SSH command is not one of git's.",
		"Start a server with --ssh, then see its address: `paas keys host`"},
	{"github_app github_installation", "The cluster has no GitHub App or already has one, or the App is not installed on the repository.",
		"Show the App and its installation page: `paas source github`"},
	{"github_url organization", "The GitHub URL or organization is invalid, or the repository is on another server than the App.",
		"For example: `paas source github create --url https://github.example.com --organization acme`"},
	{"github_state github_code", "The registration of the GitHub App has expired, or was started in another session.",
		"Delete the App at GitHub if it was created, and start again: `paas source github create`"},
	{"github", "GitHub is unreachable, or refused a request of the App.",
		"Check that the servers can reach GitHub and that the App still exists there: `paas source github`"},
}
