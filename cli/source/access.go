package source

import (
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

// AccessFlags returns the flags with the credentials of a repository.
func AccessFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "token", Usage: "`FILE`: read the repository's access token from this file; - is stdin or a prompt"},
		&cli.StringFlag{Name: "username", Usage: "`USER`: the token's user name, for GitLab deploy tokens and plain Git servers"},
		&cli.StringFlag{Name: "ca", Usage: "`FILE`: trust only these CA certificates for the Git server"},
	}
}

// ReadAccess parses URL#REF, and reads the credentials that AccessFlags name. ref is "" if text has none.
func ReadAccess(in *command.Invocation, text string) (access api.RepositoryAccess, ref string, err error) {
	text, ref, hasRef := strings.Cut(text, "#")
	u, err := cluster.ParseSourceURL(text)
	if err != nil {
		return access, "", err
	}
	if hasRef && ref == "" {
		return access, "", cluster.Invalid("source_url", "the repository URL is not valid").Because("nothing follows its #").
			WithHint("add a branch, or remove the #")
	}
	access = api.RepositoryAccess{URL: u.String(), Username: in.String("username")}
	if err := in.ReadCA(&access.CA); err != nil {
		return access, "", err
	}
	if in.IsSet("token") {
		access.Token, err = readToken(in)
	}
	return access, ref, err
}

func readToken(in *command.Invocation) (token cluster.Redacted, err error) {
	if name := in.String("token"); name == "-" && in.MayAsk() {
		token, err = in.ReadHidden("Access token")
	} else {
		token, err = in.PasswordIn(name)
	}
	if cluster.KindOf(err) == cluster.KindNotFound { // its text repeats the name, which may be the token itself
		return "", cluster.Invalid("source_token", "cannot read the file of --token").
			Because("the flag takes a file name, so that the token stays out of the process list").WithHint("pipe the token to --token -")
	}
	token = cluster.Redacted(strings.TrimSpace(token.Reveal()))
	if err == nil && token == "" {
		err = cluster.Invalid("source_token", "the token is empty").WithHint("pipe the token to --token -")
	}
	return token, err
}
