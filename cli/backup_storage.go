package cli

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/display"
)

func backupStorageVerb() *verb {
	return &verb{name: "storage", summary: "the S3-compatible bucket for backups of the cluster, services and volumes",
		about: "A bucket gets scheduled backups of the cluster state and images, and a copy of all backups of\n" +
			"services and volumes. All are encrypted. The bucket and their key restore the whole cluster.",
		examples: []string{"paas backup storage", "paas backup storage set https://s3.example.com/backups --key-id AKIAEXAMPLE"},
		verbs: []*verb{
			{name: "show", summary: "show the bucket, and the newest backup of the state in it", needs: needsServer, run: showBackupStorage, examples: []string{"paas backup storage show"}},
			{name: "set", summary: "copy backups to a bucket from now on", args: "URL", takes: one, needs: needsServer, changes: true, run: setBackupStorage,
				about: "URL is https://HOST/BUCKET or https://HOST/BUCKET/FOLDER. The bucket is tried at once.",
				flags: bucketFlags(), examples: []string{"paas backup storage set https://s3.example.com/backups --key-id AKIAEXAMPLE"}},
			{name: "remove", aliases: []string{"rm"}, summary: "stop copying; the bucket keeps what it has", needs: needsServer, changes: true,
				run: func(ctx context.Context, in *invocation) error { return useStorage(ctx, in, api.BackupStorage{}) }, examples: []string{"paas backup storage remove"}},
			{name: "key", summary: "print the passphrase that opens these backups without the cluster", needs: needsServer, run: showBackupKey, examples: []string{"paas backup storage key"}},
		}}
}

func showBackupStorage(ctx context.Context, in *invocation) error {
	storage, err := in.client.BackupStorage(ctx)
	if err != nil {
		return err
	}
	return in.print(storage, func(o *display.Output) {
		if storage.Bucket == nil {
			o.Notef("Only the servers keep backups of services and volumes.\n")
			o.Next("paas backup storage set https://HOST/BUCKET --key-id ID")
			return
		}
		o.Fields([][2]string{{"Bucket", storage.Bucket.URL}, {"Key", storage.Bucket.KeyID}, {"State", newestStateBackup(storage.State)}})
		if storage.State != nil && storage.State.Failure != "" {
			o.Warnf("the last backup of the cluster state failed: %s", storage.State.Failure)
		}
		o.Notef("A restore from the bucket needs this cluster's passphrase. Keep it outside the cluster: paas backup storage key\n")
	})
}

func newestStateBackup(b *api.StateBackup) string {
	if b == nil || b.ID == "" {
		return "not backed up yet"
	}
	return "backed up at " + b.At.Local().Format(time.DateTime) + " (" + b.ID + ")"
}

func setBackupStorage(ctx context.Context, in *invocation) error {
	bucket, secret, err := in.bucketAt(in.arg(0))
	if err != nil {
		return err
	}
	return useStorage(ctx, in, api.BackupStorage{Bucket: bucket, Secret: secret})
}

func useStorage(ctx context.Context, in *invocation, storage api.BackupStorage) error {
	in.header()
	if err := in.client.SetBackupStorage(ctx, storage); err != nil {
		return err
	}
	return showBackupStorage(ctx, in)
}

func showBackupKey(ctx context.Context, in *invocation) error {
	key, err := in.client.BackupKey(ctx)
	if err != nil {
		return err
	}
	return in.print(key, func(o *display.Output) { o.Printf("%s\n", key.Key) })
}
