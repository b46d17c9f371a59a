package host

import (
	"slices"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

// UpVerb returns the command "paas up".
func UpVerb() *command.Verb {
	return &command.Verb{Name: "up", Group: command.GroupRun, Summary: "start a local cluster for development", Run: up,
		About: "Runs the server, agent, router, builder and git endpoint in one process, on loopback. It requires\n" +
			"only Docker and git: no root, domain or account. Ctrl-C or paas down stops it and its containers but\n" +
			"keeps the state, and the next paas up restarts the apps.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "http", Usage: "`ADDRESS`: HTTP listen address, which serves apps to local browsers",
				Value: "127.0.0.1:8080"},
			&cli.StringFlag{Name: "https", Usage: "`ADDRESS`: HTTPS listen address", Value: "127.0.0.1:8443"},
			&cli.StringFlag{Name: "listen", Usage: "`ADDRESS`: listen address for the API and git", Value: "127.0.0.1:7443"},
			sshFlag("127.0.0.1:2222"),
			&cli.StringFlag{Name: "data", Usage: "`DIR`: data directory", DefaultText: "~/.local/share/paas/dev"},
			&cli.StringFlag{Name: "domain", Usage: "`DOMAIN`: base domain, so that apps are at APP.DOMAIN", Value: "localhost"},
			&cli.BoolFlag{Name: "fresh", Usage: "delete the apps and the state before starting; volumes are kept"},
			&cli.StringFlag{Name: "registry",
				Usage: "`ADDRESS`: loopback address of the image registry; chosen on first start by default"},
			&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "run in the background once ready"},
			&cli.IntFlag{Name: "ready-fd", Hidden: true},
			telemetryFlag(),
			trustFlag(),
			http3Flag(),
		}, slices.Concat(buildFlags(), shareFlags(), logFlags("warn"))...),
		Examples: []string{"paas up", "paas up --detach", "paas up --data /tmp/try --http 127.0.0.1:9080 --fresh"}}
}

// DownVerb returns the command "paas down".
func DownVerb() *command.Verb {
	return &command.Verb{Name: "down", Group: command.GroupRun, Summary: "stop the local cluster, keeping its state", Run: down,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "`DIR`: data directory", DefaultText: "~/.local/share/paas/dev"},
			&cli.BoolFlag{Name: "purge",
				Usage: "also delete its containers, network, images, state and context; volumes are kept"},
			command.YesFlag()},
		Examples: []string{"paas down", "paas down --purge --yes"}}
}

// ServerVerb returns the command "paas server".
func ServerVerb() *command.Verb {
	return &command.Verb{Name: "server", Group: command.GroupRun,
		Summary: "run a server node: control plane, router and apps", Run: runServer,
		About: "Runs in the foreground, for use with systemd. SIGTERM stops the server but leaves apps running, and\n" +
			"the next start adopts them. On first start, it prints the login command for the first owner.\n\n" +
			"--domain, --trust-proxy, the --acme flags and the build limits give the cluster settings their first\n" +
			"values, so only one server needs them. Change them later with paas settings.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "`DIR`: directory for persistent state",
				EnvVars: []string{"PAAS_DATA"}},
			&cli.StringFlag{Name: "advertise", Usage: "`IP`: address at which other nodes and clients reach this node",
				EnvVars: []string{"PAAS_ADVERTISE"}},
			&cli.StringSliceFlag{Name: "tls-san",
				Usage:   "`NAME`: extra host name or IP for the TLS certificate of the API and git; repeatable",
				EnvVars: []string{"PAAS_TLS_SAN"}},
			&cli.StringFlag{Name: "domain",
				Usage:   "`DOMAIN`: base domain, so that apps are at APP.DOMAIN; applies on first start only",
				EnvVars: []string{"PAAS_DOMAIN"}},
			zoneFlag(),
			&cli.StringFlag{Name: "name", Usage: "`NAME`: node name; defaults to the host name"},
			&cli.StringFlag{Name: "listen", Usage: "`ADDRESS`: listen address for the API, git and agents", Value: ":7443"},
			sshFlag(":2222"),
			&cli.StringFlag{Name: "http", Usage: "`ADDRESS`: HTTP listen address, which redirects to HTTPS", Value: ":80"},
			&cli.StringFlag{Name: "https", Usage: "`ADDRESS`: HTTPS listen address", Value: ":443"},
			&cli.StringFlag{Name: "registry",
				Usage: "`ADDRESS`: loopback address of the image registry; chosen on first start by default"},
			&cli.StringFlag{Name: "acme-email", Usage: "`EMAIL`: ACME account email; enables public certificates (Let's Encrypt)"},
			&cli.StringFlag{Name: "acme-directory", Usage: "`URL`: ACME directory of a CA other than Let's Encrypt"},
			&cli.StringFlag{Name: "acme-ca", Usage: "`FILE`: CA certificate (PEM) for the TLS of the ACME directory"},
			&cli.StringFlag{Name: "acme-eab-kid",
				Usage: "`ID`: external account binding (EAB) key ID, for CAs such as ZeroSSL, Google and SSL.com"},
			&cli.StringFlag{Name: "acme-eab-key",
				Usage: "`FILE`: read the EAB key from this file; or set PAAS_ACME_EAB_KEY to the key"},
			&cli.StringFlag{Name: "acme-profile",
				Usage: "`NAME`: ACME certificate profile, such as shortlived"},
			&cli.StringFlag{Name: "acme-second",
				Usage: "`URL`: ACME directory of a fallback CA, used while the first is unavailable"},
			&cli.StringFlag{Name: "acme-second-eab-kid", Usage: "`ID`: EAB key ID for the fallback CA"},
			&cli.StringFlag{Name: "acme-second-eab-key",
				Usage: "`FILE`: read the fallback CA's EAB key from this file; or set PAAS_ACME_SECOND_EAB_KEY to the key"},
			&cli.StringFlag{Name: "acme-resolver",
				Usage: "`IP`: DNS server for looking up public records, if this network uses split DNS"},
			&cli.BoolFlag{Name: "no-apps", Usage: "run only the control plane and router, without apps"},
			telemetryFlag(),
			joinFlag(),
			releaseKeyFlag(),
			&cli.StringSliceFlag{Name: "ignore-cluster",
				Usage: "`ID`: create a new cluster although Docker has traces of this one, or of all; repeatable"},
			&cli.StringFlag{Name: "restore", Usage: "`URL`: restore the cluster from this bucket before the first start"},
			trustFlag(),
			http3Flag(),
		}, slices.Concat(entryFlags(), RestoreFlags(), buildFlags(), shareFlags(), logFlags("info"))...),
		Examples: []string{"paas server --data /var/lib/paas --advertise 192.0.2.10 --domain apps.example.com --zone a --acme-email ops@example.com",
			"PAAS_JOIN='paas://…' paas server --data /var/lib/paas --advertise 192.0.2.11 --zone b"}}
}

// AgentVerb returns the command "paas agent".
func AgentVerb() *command.Verb {
	return &command.Verb{Name: "agent", Group: command.GroupRun,
		Summary: "run an agent node: apps and an optional router", Run: runAgent,
		About: "Runs in the foreground, for use with systemd. SIGTERM stops the agent but leaves apps running, and\n" +
			"the next start adopts them. The agent joins a cluster on first start. After that, it can start even\n" +
			"when no server is reachable.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "`DIR`: directory for persistent state",
				EnvVars: []string{"PAAS_DATA"}},
			&cli.StringFlag{Name: "advertise",
				Usage:   "`IP`: address at which other nodes reach this one; defaults to the one that routes to the servers",
				EnvVars: []string{"PAAS_ADVERTISE"}},
			zoneFlag(),
			joinFlag(),
			releaseKeyFlag(),
			&cli.StringFlag{Name: "name", Usage: "`NAME`: node name; defaults to the host name"},
			&cli.StringSliceFlag{Name: "label", Usage: "`KEY=VALUE`: node label for placement constraints; repeatable"},
			&cli.BoolFlag{Name: "router", Usage: "also run a router on this node"},
			&cli.StringFlag{Name: "listen", Usage: "`ADDRESS`: listen address for traffic between nodes", Value: ":7443"},
			&cli.StringFlag{Name: "http",
				Usage: "`ADDRESS`: the router's HTTP listen address, which redirects to HTTPS", Value: ":80"},
			&cli.StringFlag{Name: "https", Usage: "`ADDRESS`: the router's HTTPS listen address", Value: ":443"},
			trustFlag(),
			http3Flag(),
			&cli.StringFlag{Name: "offer",
				Usage: "`PORTS`: additional TCP ports on this host that apps may reach, comma-separated"},
		}, slices.Concat(entryFlags(), shareFlags(), logFlags("info"))...),
		Examples: []string{"PAAS_JOIN='paas://…' paas agent --data /var/lib/paas --advertise 192.0.2.20 --zone b",
			"paas agent --data /var/lib/paas --router --label disk=ssd"}}
}
