package install

import (
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/dist"
	"paas/cli/host"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity/release"
)

// Verb returns the command "paas install".
func Verb() *command.Verb {
	return &command.Verb{Name: "install", Group: command.GroupRun, Summary: "set up a Linux host as a node, here or over SSH",
		Args: "[USER@HOST]", Takes: command.UpToOne, Run: install,
		About: "Checks the host, installs Docker and git if they are missing, starts paas as a systemd service, and logs\n" +
			"you in. Without --join, the host becomes the first server of a new cluster. Running it again keeps\n" +
			"all settings that you do not pass, and changes nothing else. If a step fails, the earlier ones are\n" +
			"undone where that is safe.\n\n" +
			"A paas that you have built from a clone builds the host's binary there if it needs another one. A new\n" +
			"node then trusts your signing key, so that paas cluster upgrade can send it your later builds.\n\n" +
			"Finally it tests containers, links and the public address. If a test fails, paas stays installed.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "domain", Usage: "`DOMAIN`: base domain of a new cluster, so that apps are at APP.DOMAIN",
				DefaultText: "IP.sslip.io"},
			&cli.StringFlag{Name: "acme-email", Usage: "`EMAIL`: ACME account email; enables public certificates (Let's Encrypt)"},
			&cli.StringFlag{Name: "join",
				Usage: "`ROLE`: join the current cluster as a server or an agent; PAAS_JOIN may hold a join token"},
			&cli.StringFlag{Name: "zone", Usage: "`ZONE`: failure domain, such as a rack or availability zone"},
			&cli.StringFlag{Name: "advertise", Usage: "`IP`: address at which other nodes reach the host",
				DefaultText: "that of the default route"},
			&cli.StringFlag{Name: "public-address", Usage: "`IP`: address at which visitors reach a server behind NAT",
				DefaultText: "the one that ssh connects to"},
			&cli.StringFlag{Name: "name", Usage: "`NAME`: node name; defaults to the host name"},
			&cli.StringSliceFlag{Name: "set",
				Usage: "`FLAG=VALUE`: set another flag of paas server or paas agent, such as host-memory=2G; repeatable"},
			&cli.StringSliceFlag{Name: "unset", Usage: "`FLAG`: remove a flag of an earlier run; repeatable"},
			&cli.StringSliceFlag{Name: "release-key", Usage: "`FILE`: also accept upgrades signed with this public key; repeatable"},
			&cli.StringSliceFlag{Name: "skip-check", Usage: "`CHECK`: skip a check: dns, ports, disk or containers; repeatable"},
			&cli.StringFlag{Name: "reset-login", Usage: "`NAME`: log in as root, and reset this user's password, 2FA and passkeys"},
			&cli.BoolFlag{Name: "no-login", Usage: "do not log in to the host's cluster"},
			&cli.StringFlag{Name: "context", Aliases: []string{"c"},
				Usage: "`NAME`: context of the cluster to join, or the name for that of a new cluster"},
			&cli.StringFlag{Name: "restore", Usage: "`URL`: rebuild a lost server from the backups in this bucket"},
		}, append(host.RestoreFlags(), sharedFlags()...)...),
		Examples: []string{"paas install root@203.0.113.10 --domain apps.example.com --acme-email ops@example.com",
			"paas install root@203.0.113.11 --join server --zone b", "sudo paas install --set host-memory=2G --dry-run",
			"paas install root@203.0.113.10 --set ssh=:2222",
			"paas install root@203.0.113.12 --restore https://s3.example.com/backups --key-id ID --passphrase-file key.txt"}}
}

// UninstallVerb returns the command "paas uninstall".
func UninstallVerb() *command.Verb {
	return &command.Verb{Name: "uninstall", Group: command.GroupRun, Summary: "remove paas from a host, here or over SSH",
		Args: "[USER@HOST]", Takes: command.UpToOne, Run: uninstall,
		About: "Stops the service and the host's apps, and removes the unit and the binary. The state and the settings\n" +
			"are kept, so paas install brings the node back. In a cluster, drain and remove the node first.",
		Flags: append([]cli.Flag{&cli.BoolFlag{Name: "purge",
			Usage: "also delete the state, settings, images and local backups; volumes are kept"},
			&cli.BoolFlag{Name: "force", Usage: "uninstall a server even if the others lose their quorum"}}, sharedFlags()...),
		Examples: []string{"paas uninstall root@203.0.113.11", "sudo paas uninstall --purge --yes"}}
}

func sharedFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "binary", Usage: "`FILE`: Linux binary to send to the host"},
		dist.FromFlag(),
		&cli.StringFlag{Name: "ssh-config", Usage: "`FILE`: configuration file for ssh"},
		&cli.BoolFlag{Name: "dry-run", Usage: "check the host and print the steps, without changing anything"},
		command.YesFlag(),
		&cli.StringFlag{Name: "handoff", Hidden: true, Usage: "`DIR`: carry out the request that another paas left here"},
	}
}

// checkTransport checks the flags for another host.
func checkTransport(in *command.Invocation) error {
	for _, name := range []string{"binary", "from", "ssh-config"} {
		if in.IsSet(name) && in.Arg(0) == "" {
			return cluster.Invalid("arguments", "--%s requires USER@HOST", name).
				Because("without one, this program works on the local host").WithHint("usage: paas " + in.Verb.Name + " USER@HOST")
		}
	}
	for _, name := range []string{"binary", "ssh-config"} {
		if _, err := os.Stat(in.String(name)); in.IsSet(name) && err != nil {
			return cluster.Invalid("file", "cannot read --%s %.200q", name, in.String(name)).Because("%v", rest.RootCause(err))
		}
	}
	if in.IsSet("binary") && in.IsSet("from") {
		return cluster.Invalid("arguments", "--binary and --from cannot be combined")
	}
	return nil
}

// readRequest builds the request of "paas install" from its flags.
func readRequest(in *command.Invocation) (*service.Request, error) {
	r := &service.Request{Join: in.String("join"), Unset: in.StringSlice("unset"), Skip: in.StringSlice("skip-check"),
		DryRun: in.Bool("dry-run"), NoLogin: in.Bool("no-login")}
	if in.IsSet("join") && r.Join != "server" && r.Join != "agent" {
		return nil, cluster.Invalid("role", "--join must be server or agent").WithHint("pass a join token in PAAS_JOIN")
	}
	if r.Join != "" && in.IsSet("domain") {
		return nil, cluster.Invalid("arguments", "--domain cannot be combined with --join").Because("the cluster has a domain")
	}
	for _, check := range r.Skip {
		if !slices.Contains([]string{service.CheckDNS, service.CheckPorts, service.CheckDisk, service.CheckContainers}, check) {
			return nil, cluster.Invalid("flag", "unknown check %.40q", check).WithHint("use: dns, ports, disk or containers")
		}
	}
	if name := in.String("context"); name != "" {
		if err := command.ValidateContextName(name); err != nil {
			return nil, err
		}
	}
	err := readPublicAddress(in, r)
	if err != nil {
		return nil, err
	}
	if r.Set, err = readSettings(in); err != nil {
		return nil, err
	}
	if r.Restore, err = readRestore(in); err != nil {
		return nil, err
	}
	for _, name := range r.Unset {
		if host.NodeFlag("server", name) == nil && host.NodeFlag("agent", name) == nil || r.Values(name) != nil {
			return nil, cluster.Invalid("flag", "cannot unset %.60q", name).Because("it is no flag of a node, or it is also set")
		}
	}
	if r.Join == "" && host.CheckNodeFlags("agent", r.Set) == nil { // the host may be an agent already
		return r, nil
	}
	return r, host.CheckNodeFlags(r.Join, r.Set)
}

// readSettings returns the node's flags that the command line sets.
func readSettings(in *command.Invocation) (flags []service.Flag, err error) {
	for _, name := range []string{"advertise", "zone", "name", "domain", "acme-email"} {
		if in.IsSet(name) {
			flags = append(flags, service.Flag{Name: name, Value: in.String(name)})
		}
	}
	for _, text := range in.Context.StringSlice("set") {
		name, value, found := strings.Cut(strings.TrimPrefix(text, "--"), "=")
		if !found {
			value = "true"
		}
		if slices.Contains([]string{"data", "join", "secret"}, name) {
			return nil, cluster.Invalid("flag", "--set cannot change --%s", name).WithHint("see: paas help install")
		}
		flags = append(flags, service.Flag{Name: name, Value: value})
	}
	keys, err := readKeys(in)
	for _, key := range keys {
		flags = append(flags, service.Flag{Name: "release-key", Value: string(key)})
	}
	for i := 0; i < len(flags) && err == nil; i++ {
		if f := &flags[i]; f.Name == "domain" {
			var domain cluster.Hostname
			domain, err = api.ParseHost(f.Value)
			f.Value = strings.TrimPrefix(string(domain), "*.")
		}
		if err == nil {
			err = flags[i].Validate()
		}
	}
	return flags, err
}

// readKeys reads the files of --release-key.
func readKeys(in *command.Invocation) (keys []release.Key, err error) {
	for _, file := range in.Context.StringSlice("release-key") {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, cluster.Invalid("release_key", "cannot read %s", format.OneLine(file)).Because("%v", rest.RootCause(err))
		}
		key, err := release.ParseKey(command.DecodeText(data))
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}
