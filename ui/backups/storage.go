package backups

import (
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type storagePage struct {
	*api.BackupStorageInfo
	SingleCopies []api.VolumeInfo
	Schedule     *schedule
}

func showStorage(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.API.BackupStorage(ctx)
	if err != nil {
		return nil, err
	}
	volumes, err := v.API.Volumes(ctx, "")
	if err != nil {
		return nil, err
	}
	times, err := scheduleOf(ctx, v)
	if err != nil {
		return nil, err
	}
	if times != nil {
		times.AllKinds = true
	}
	page := storagePage{info, slices.DeleteFunc(volumes, func(v api.VolumeInfo) bool { return v.SingleCopy == "" }), times}
	return v.ClusterView("storage", "Backups", "/backups").With("paas backup storage show", page), nil
}

func setStorage(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	bucket := &cluster.Bucket{URL: f.Text("url"), Region: f.Text("region"), KeyID: f.Text("key-id"), CA: f.Text("ca")}
	return "/backups", v.API.SetBackupStorage(ctx, api.BackupStorage{Bucket: bucket, Secret: cluster.Redacted(f.Text("secret"))})
}

func askRemoveStorage(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(v.ClusterView("", "Backups", "/backups"), &web.Confirmation{Question: "Stop using the bucket?",
		Text:   []string{"The cluster state is no longer backed up, and data backups stay on the servers only. The bucket keeps its files."},
		Action: "/backups/remove", Button: "Stop using it", Keep: "Cancel", Back: "/backups", Risky: true}, "paas backup storage remove"), nil
}

func removeStorage(ctx context.Context, v *web.Visit) (string, error) {
	return "/backups", v.API.SetBackupStorage(ctx, api.BackupStorage{})
}

func revealKey(ctx context.Context, v *web.Visit) (*web.View, error) {
	key, err := v.API.BackupKey(ctx)
	if err != nil {
		return nil, err
	}
	return web.OutcomeView(v.ClusterView("", "Backup passphrase", "/backups"), &web.Outcome{Heading: "Backup passphrase", Back: "/backups",
		Line:   "Keep it outside the cluster. Nothing can be restored without it, and it opens all data and secrets. This access is in the audit log.",
		Values: []web.Value{{ID: "passphrase", Title: "Passphrase", Text: key.Key}}}, "paas backup storage key"), nil
}
