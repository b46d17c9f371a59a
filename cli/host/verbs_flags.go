package host

import (
	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

// buildFlags returns the flags of commands that run a builder.
func buildFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "build-network", Usage: "`NETWORK`: Docker network for builds; defaults to the bridge network"},
		&cli.StringFlag{Name: "build-memory", Usage: "`SIZE`: total memory limit for all builds, such as 2G",
			DefaultText: "50% of host memory, at most 4G"},
		&cli.DurationFlag{Name: "build-time", Usage: "`DURATION`: time limit for each build", DefaultText: "20m"},
		&cli.IntFlag{Name: "build-cache-days", DefaultText: "30",
			Usage: "`DAYS`: delete build cache that was not used for this long; 0 keeps it"},
		&cli.StringFlag{Name: "offer",
			Usage: "`PORTS`: ports on this host that apps and builds may reach, such as a proxy's: 3128,5432"},
	}
}

// zoneFlag returns --zone. Its usage names the default, which the help would otherwise show as "(default default)".
func zoneFlag() cli.Flag {
	return &cli.StringFlag{Name: "zone", Value: "default", DefaultText: `""`, EnvVars: []string{"PAAS_ZONE"},
		Usage: "`ZONE`: failure domain, such as a rack or availability zone; the default zone is named \"default\""}
}

// shareFlags returns the flags that limit how much of this machine apps may use.
func shareFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "host-memory",
			Usage:       "`SIZE`: host memory available to paas, such as 2G; the rest is left for other programs",
			DefaultText: "all", EnvVars: []string{"PAAS_HOST_MEMORY"}},
		&cli.StringFlag{Name: "host-cpus", Usage: "`N`: host CPUs available to paas, such as 1.5",
			DefaultText: "all", EnvVars: []string{"PAAS_HOST_CPUS"}},
	}
}

// logFlags are those of commands that log.
func logFlags(level string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "log-level", Usage: "`LEVEL`: minimum log level: debug, info, warn or error", Value: level},
		&cli.BoolFlag{Name: "log-json", Usage: "write logs as JSON"},
	}
}

func telemetryFlag() cli.Flag {
	return &cli.BoolFlag{Name: "no-telemetry",
		Usage:   "do not store metrics and logs on this node, which saves about 50 MiB of memory",
		EnvVars: []string{"PAAS_NO_TELEMETRY"}}
}

// joinFlag is that of the verbs that make a host join.
func joinFlag() cli.Flag {
	return &cli.StringFlag{Name: "join",
		Usage:   "`TOKEN`: join token for the first start; prefer the variable, which other users cannot see",
		EnvVars: []string{"PAAS_JOIN"}}
}

// http3Flag returns the --http3 flag of commands that run a router.
func http3Flag() cli.Flag {
	return &cli.BoolFlag{Name: "http3",
		Usage:   "also serve HTTP/3 on the UDP port of --https; open that port in your firewall",
		EnvVars: []string{"PAAS_HTTP3"}}
}

// entryFlags returns the flags with which a router takes part in a floating address or in DNS records.
func entryFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "floating-hook",
			Usage: "`FILE`: program that routes a cloud's floating IP, its argument, to this host"},
		&cli.StringSliceFlag{Name: "public-ip",
			Usage: "`IP`: address of this router in DNS records, if it is not the advertised one; repeat it for IPv6"},
	}
}

// sshFlag returns --ssh. It is off by default, so that an upgrade opens no port and never finds one in use.
func sshFlag(example string) cli.Flag {
	return &cli.StringFlag{Name: "ssh", Usage: "`ADDRESS`: also serve git over SSH on this address, such as " + example,
		EnvVars: []string{"PAAS_SSH"}}
}

// trustFlag returns the --trust-proxy flag of commands that run a router.
func trustFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "trust-proxy",
		Usage: "`CIDR`: trust client addresses forwarded by this load balancer or CDN: a range, an IP, cloudflare or " +
			"fastly; repeatable"}
}

func passphraseFlag() cli.Flag {
	return &cli.StringFlag{Name: "passphrase-file",
		Usage: "`FILE`: read the passphrase from the first line of this file; - reads stdin (PAAS_BACKUP_PASSPHRASE)"}
}

// sourceFlags returns the flags that select a backup in a bucket.
func sourceFlags() []cli.Flag {
	return append(command.BucketFlags(), passphraseFlag(),
		&cli.StringFlag{Name: "backup", Usage: "`ID`: backup in the bucket to use; defaults to the latest"})
}

// RestoreFlags returns the flags of a restore from a bucket.
func RestoreFlags() []cli.Flag {
	return append(sourceFlags(), &cli.StringFlag{Name: "wait-for-hosts", Value: "1m",
		Usage: "`DURATION`: how long to wait for nodes that still have volumes before restoring those from the bucket"},
		&cli.BoolFlag{Name: "test", Usage: "only test the restore: write nothing to the bucket, and start no job, worker, source or notification"})
}

func releaseKeyFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "release-key",
		Usage: "`KEY`: also accept upgrades signed with this Ed25519 public key, in base64; repeatable"}
}
