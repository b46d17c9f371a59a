package host

import (
	"cmp"
	"time"

	"paas/cli/command"
	"paas/cli/service"
	"paas/cluster"
)

// ReadRestore reads those RestoreFlags that the command has.
func ReadRestore(in *command.Invocation, url string) (*service.Restore, error) {
	patience, err := time.ParseDuration(cmp.Or(in.String("wait-for-hosts"), "0s"))
	if err != nil || patience < 0 {
		return nil, cluster.Invalid("backup", "--wait-for-hosts is not a valid duration").
			WithHint("for example: --wait-for-hosts 10m")
	}
	b, secret, err := in.BucketAt(url)
	if err != nil {
		return nil, err
	}
	passphrase, err := backupPassphrase(in)
	return &service.Restore{URL: url, KeyID: b.KeyID, Region: b.Region, CA: b.CA, Secret: secret, Passphrase: passphrase,
		Backup: in.String("backup"), Wait: patience, Test: in.Bool("test")}, err
}

// NoRestoreFlags rejects RestoreFlags, for a command without --restore.
func NoRestoreFlags(in *command.Invocation) error {
	if in.IsSet("passphrase-file") {
		return cluster.Invalid("bucket", "--passphrase-file requires a bucket URL").WithHint("add: --restore URL")
	}
	return noBucketFlags(in, "add: --restore URL")
}
