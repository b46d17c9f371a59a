package deploy

import (
	"bufio"
	"context"
	"io"
	"net/url"
	"slices"
	"strings"

	"paas/cli/command"
	"paas/cluster"
)

// GitCredentialVerb returns the command "paas git-credential".
func GitCredentialVerb() *command.Verb {
	return &command.Verb{Name: "git-credential", Hidden: true, Summary: "credential helper for git",
		Args: "get|store|erase", Takes: command.One, Needs: command.NeedsServer,
		About: "Called by git and configured by paas apps create. It returns credentials only for the context's " +
			"servers.", Run: gitCredential}
}

// gitCredential implements git-credential(7): git asks with "get"; what it wants
// stored or erased is not ours to change.
func gitCredential(ctx context.Context, in *command.Invocation) error {
	if in.Arg(0) == "erase" {
		return explainRejection(ctx, in)
	}
	if in.Arg(0) != "get" {
		return nil
	}
	asked, err := readCredential(in.Stdin)
	if err != nil {
		return err
	}
	if !isServerOf(in.Target, asked["protocol"], asked["host"]) {
		return nil // another helper may know
	}
	if in.Target.Token == "" {
		return cluster.Errorf(cluster.KindUnauthenticated, "token", "context %s has no token", in.Target.Label()).
			WithHint("log in: paas login " + in.Target.Server)
	}
	_, err = io.WriteString(in.Out.Out, "username=paas\npassword="+in.Target.Token.Reveal()+"\n")
	return err
}

// isServerOf reports whether a URL leads to a server to which the CLI itself would send the token of t.
func isServerOf(t *command.Target, scheme, host string) bool {
	own, err := url.Parse(t.Server)
	return err == nil && scheme == own.Scheme && strings.EqualFold(host, own.Host) ||
		scheme == "https" && t.CA != "" && slices.Contains(t.Others, host)
}

// explainRejection returns the server's reason for rejecting our token. git reports only "Authentication failed", but
// it then calls "erase" and shows that command's error.
func explainRejection(ctx context.Context, in *command.Invocation) error {
	rejected, err := readCredential(in.Stdin)
	if err != nil || rejected["password"] != in.Target.Token.Reveal() {
		return err
	}
	if _, err := in.Client.Whoami(ctx); cluster.KindOf(err) == cluster.KindUnauthenticated {
		return err
	}
	return nil
}

// readCredential reads key=value lines up to an empty one. A key that is there
// twice means nothing: git, which reads the first, would send the answer to another
// host than the one that it was for.
func readCredential(r io.Reader) (map[string]string, error) {
	asked := map[string]string{}
	s := bufio.NewScanner(io.LimitReader(r, 64<<10))
	for s.Scan() && s.Text() != "" {
		key, value, ok := strings.Cut(s.Text(), "=")
		if _, twice := asked[key]; twice && !strings.HasSuffix(key, "[]") { // "capability[]" is a list
			return nil, cluster.Invalid("credential", "invalid credential request from git").Because("%s appears twice", key)
		}
		if ok {
			asked[key] = value
		}
	}
	return asked, s.Err()
}
