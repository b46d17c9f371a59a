package storage

import (
	"context"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster/format"
)

// BackupStorageVerb returns the command "paas backup storage".
func BackupStorageVerb() *command.Verb {
	return &command.Verb{Name: "storage", Summary: "manage the S3-compatible bucket for backups",
		About: "The bucket receives scheduled backups of the cluster state and images, and a copy of every database\n" +
			"and volume backup. All backups are encrypted. With the bucket and the passphrase, you can restore\n" +
			"the whole cluster. A bucket turns on daily backups of attached volumes, unless you have turned them off,\n" +
			"or the volume is an existing directory or belongs to a review app.",
		Examples: []string{"paas backup storage", "paas backup storage set https://s3.example.com/backups --key-id AKIAEXAMPLE"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the bucket, its latest cluster backup, and failing uploads",
				Needs: command.NeedsServer, Run: showBackupStorage, Examples: []string{"paas backup storage show"}},
			{Name: "set", Summary: "set the bucket that backups are copied to", Args: "URL", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setBackupStorage,
				About: "URL is https://HOST/BUCKET or https://HOST/BUCKET/PREFIX. Access is tested immediately.\n" +
					"paas does not delete old versions of objects or parts of interrupted uploads. For a lifecycle rule that\n" +
					"does, see: paas help backups.md",
				Flags:    command.BucketFlags(),
				Examples: []string{"paas backup storage set https://s3.example.com/backups --key-id AKIAEXAMPLE"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "stop copying backups; the bucket's contents are kept",
				Needs: command.NeedsServer, Changes: true,
				Run: func(ctx context.Context, in *command.Invocation) error {
					return useStorage(ctx, in, api.BackupStorage{})
				}, Examples: []string{"paas backup storage remove"}},
			{Name: "key", Summary: "print the passphrase for restoring from the bucket",
				Needs: command.NeedsServer, Run: showBackupKey, Examples: []string{"paas backup storage key"}},
		}}
}

func showBackupStorage(ctx context.Context, in *command.Invocation) error {
	storage, err := in.Client.BackupStorage(ctx)
	if err != nil {
		return err
	}
	return in.Print(storage, func(o *display.Output) {
		for _, warning := range storage.Warnings {
			o.Warnf("%s", format.OneLine(warning))
		}
		if storage.Bucket == nil {
			o.Notef("No bucket is configured; database and volume backups are stored only on the servers.\n")
			o.Next("paas backup storage set https://HOST/BUCKET --key-id ID")
			return
		}
		fields := [][2]string{{"Bucket", storage.Bucket.URL}, {"Key", storage.Bucket.KeyID}}
		if storage.RestoreTest {
			o.Fields(append(fields, [2]string{"State", "not backed up: this cluster is a restore test"}))
			o.Notef("A restore test only reads the bucket. For a production cluster, restore again without --test.\n")
			return
		}
		o.Fields(append(fields, [2]string{"State", newestStateBackup(storage.State)}))
		if storage.State != nil && storage.State.Failure != "" {
			o.Warnf("the last backup of the cluster state failed: %s", storage.State.Failure)
		}
		for _, failure := range storage.Failures {
			for _, text := range failure.Sentences() {
				o.Warnf("%s", format.OneLine(text))
			}
		}
		o.Notef("Databases and attached volumes are backed up automatically. List the exceptions: paas doctor\n")
		o.Notef("A restore from the bucket needs this cluster's passphrase. Keep it outside the cluster: paas backup storage key\n")
	})
}

func newestStateBackup(b *api.StateBackup) string {
	if b == nil || b.ID == "" {
		return "not backed up yet"
	}
	return "backed up at " + format.LocalTime(b.At) + " (" + b.ID + ")"
}

func setBackupStorage(ctx context.Context, in *command.Invocation) error {
	bucket, secret, err := in.BucketAt(in.Arg(0))
	if err != nil {
		return err
	}
	return useStorage(ctx, in, api.BackupStorage{Bucket: bucket, Secret: secret})
}

func useStorage(ctx context.Context, in *command.Invocation, storage api.BackupStorage) error {
	in.Header()
	if err := in.Client.SetBackupStorage(ctx, storage); err != nil {
		return err
	}
	return showBackupStorage(ctx, in)
}

func showBackupKey(ctx context.Context, in *command.Invocation) error {
	key, err := in.Client.BackupKey(ctx)
	if err != nil {
		return err
	}
	return in.Print(key, func(o *display.Output) { o.Printf("%s\n", key.Key) })
}
