package auth

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// maxKeyFileBytes limits what is read of a key file.
const maxKeyFileBytes = 16 << 10

// KeysVerb returns "paas keys".
func KeysVerb() *command.Verb {
	return &command.Verb{Name: "keys", Group: command.GroupSelf, Summary: "manage SSH keys for git push",
		About:    "A server accepts SSH if it runs with --ssh. A key can only push and fetch, within your roles.",
		Examples: []string{"paas keys add ~/.ssh/id_ed25519.pub", "paas keys"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list your SSH keys; owners see all", Needs: command.NeedsServer,
				Examples: []string{"paas keys list"}, Run: listKeys},
			{Name: "add", Summary: "add an SSH public key", Args: "[FILE]", Takes: command.UpToOne,
				Needs: command.NeedsServer, Run: addKey,
				About: "FILE defaults to your public key in ~/.ssh; - reads stdin. With --app, it is a deploy key for that app\n" +
					"alone. A key expires no later than the login that adds it; once expired, it can be added again.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "name", Usage: "`NAME`: key name; defaults to the key's comment"},
					&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"}, Usage: "`APP`: restrict the key to this app; repeatable"},
					&cli.BoolFlag{Name: "read-only", Usage: "allow fetching, but not pushing"},
					&cli.StringFlag{Name: "ttl", Usage: "`DURATION`: time until the key expires, at most 366d", Value: "366d"},
				},
				Examples: []string{"paas keys add", "paas keys add deploy.pub --app blog --name ci"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove an SSH key immediately", Args: "KEY", Takes: command.One,
				Needs: command.NeedsServer, Run: removeKey, About: "KEY is the ID, name or fingerprint in paas keys list.",
				Examples: []string{"paas keys remove laptop"}},
			{Name: "host", Summary: "show the SSH remote URL and the host key", Needs: command.NeedsServer, Run: showHostKey,
				About:    "All servers have the same host key. Compare its fingerprint when ssh asks you to confirm it.",
				Examples: []string{"paas keys host"}},
		}}
}

func addKey(ctx context.Context, in *command.Invocation) error {
	ttl, err := command.ParseDays(in.String("ttl"))
	if err != nil {
		return err
	}
	text, err := readPublicKey(in)
	if err != nil {
		return err
	}
	in.Header()
	key, err := in.Client.AddSSHKey(ctx, api.AddSSHKey{PublicKey: text, Name: in.String("name"), ReadOnly: in.Bool("read-only"),
		Apps: appsFlag(in), TTL: ttl})
	if err != nil {
		return err
	}
	if err := in.Print(key, func(o *display.Output) {
		o.Done("key %s (%s) added; it expires on %s", key.Name, key.SSHKey.Fingerprint, format.LocalDate(key.ExpiresAt))
	}); err != nil {
		return err
	}
	access, address, err := deploy.FindSSH(ctx, in)
	switch {
	case err != nil: // the key was added all the same
		in.Out.Warnf("%s; %s", display.AsError(err).Message, display.AsError(err).Hint)
	case !in.Out.JSON:
		in.Out.Notef("  The remote is %s, and the host key is %s.\n", deploy.SSHURL(address, "APP"), access.Fingerprint)
		in.Out.Next("paas git remote --ssh")
	}
	return nil
}

// readPublicKey reads the argument's file. It never returns a private key, which must not leave this machine.
func readPublicKey(in *command.Invocation) (string, error) {
	name, source := in.Arg(0), in.Stdin
	if len(in.Args) == 0 {
		if name = defaultKeyFile(in.Env); name == "" {
			return "", cluster.Invalid("ssh_key", "no public key found in ~/.ssh").
				WithHint("create one with ssh-keygen -t ed25519, or name a file: paas keys add FILE")
		}
	}
	unreadable := cluster.Invalid("file", "cannot read %.200q", name).WithHint("name a public key: paas keys add FILE")
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return "", unreadable.Because("%v", rest.RootCause(err))
		}
		defer f.Close()
		source = f
	}
	data, err := io.ReadAll(io.LimitReader(source, maxKeyFileBytes))
	if err != nil {
		return "", unreadable.Because("%v", rest.RootCause(err))
	}
	text := strings.TrimSpace(command.DecodeText(data))
	if !publicKeyRE().MatchString(text) {
		return "", cluster.Invalid("ssh_key", "%.200q is not an SSH public key", name).
			Because("it must be one line that starts with the key type").WithHint("pass the file that ends with .pub")
	}
	return text, nil
}

var publicKeyRE = cluster.Pattern(`^(ssh|ecdsa|sk)-[^\r\n]+$`)

// defaultKeyFile returns the first of OpenSSH's default public keys that exists, or "".
func defaultKeyFile(env func(string) string) string {
	for _, home := range []string{env("HOME"), env("USERPROFILE")} {
		for _, name := range []string{"id_ed25519.pub", "id_ecdsa.pub", "id_rsa.pub"} {
			file := filepath.Join(home, ".ssh", name)
			if _, err := os.Stat(file); err == nil && home != "" {
				return file
			}
		}
	}
	return ""
}

func sshKeys(ctx context.Context, in *command.Invocation) ([]cluster.Token, error) {
	all, err := in.Client.Tokens(ctx)
	return slices.DeleteFunc(all, func(t cluster.Token) bool { return t.SSHKey == nil }), err
}

func listKeys(ctx context.Context, in *command.Invocation) error {
	keys, err := sshKeys(ctx, in)
	if err != nil {
		return err
	}
	return in.Print(keys, func(o *display.Output) {
		var rows [][]string
		for _, t := range keys {
			rows = append(rows, []string{string(t.ID), t.Name, t.SSHKey.Fingerprint, t.Scope.String(), appsText(t),
				expiryText(o, t), t.CreatedBy})
		}
		if rows == nil {
			o.Notef("No SSH keys.\n")
			o.Next("paas keys add")
			return
		}
		o.Table([]string{"ID", "NAME", "FINGERPRINT", "SCOPE", "APPS", "EXPIRES", "BY"}, rows)
	})
}

func removeKey(ctx context.Context, in *command.Invocation) error {
	keys, err := sshKeys(ctx, in)
	if err != nil {
		return err
	}
	ref := in.Arg(0)
	keys = slices.DeleteFunc(keys, func(t cluster.Token) bool {
		return ref != string(t.ID) && ref != t.Name && ref != t.SSHKey.Fingerprint
	})
	if len(keys) == 0 {
		return cluster.NotFound("ssh_key", "you have no SSH key %.80q", ref).WithHint("list your keys: paas keys list")
	}
	if len(keys) > 1 {
		return cluster.Conflict("ssh_key", "%d keys are named %q", len(keys), ref).WithHint("use the key's ID: paas keys list")
	}
	in.Header()
	if err := in.Client.RevokeToken(ctx, keys[0].ID); err != nil {
		return err
	}
	return in.Print(keys[0], func(o *display.Output) { o.Done("key %s (%s) removed", keys[0].Name, keys[0].SSHKey.Fingerprint) })
}

func showHostKey(ctx context.Context, in *command.Invocation) error {
	access, address, err := deploy.FindSSH(ctx, in)
	if err != nil {
		return err
	}
	if access.HostKey == "" {
		return cluster.NotFound("ssh_server", "the cluster has no SSH host key yet").WithHint("add the first key: paas keys add")
	}
	host, port, _ := net.SplitHostPort(address) // made by FindSSH
	if port != "22" {
		host = "[" + host + "]:" + port
	}
	return in.Print(access, func(o *display.Output) {
		o.Fields([][2]string{{"remote", deploy.SSHURL(address, "APP")}, {"host key", access.Fingerprint},
			{"known_hosts", host + " " + access.HostKey}})
	})
}
