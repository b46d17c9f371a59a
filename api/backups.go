package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// BackupService backs up and copies the data of volumes and services. A service is addressed by its volume.
type BackupService interface {
	// Archives describes the backups of an app's volumes, also when the app is gone.
	Archives(ctx context.Context, app cluster.AppName) ([]ArchiveInfo, error)
	BackUp(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in BackUp,
		report func(Progress)) (*DeployResult, error)
	// CopyVolume fills a new volume. It overwrites nothing.
	CopyVolume(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in CopyVolume,
		report func(Progress)) (*DeployResult, error)
	// BackupStorage never returns the secret.
	BackupStorage(ctx context.Context) (*BackupStorageInfo, error)
	// SetBackupStorage tests the bucket first, and returns KindInvalid if it does not work.
	SetBackupStorage(ctx context.Context, in BackupStorage) error
	// BackupKey returns the key that decrypts all backups, and records an audit event.
	BackupKey(ctx context.Context) (*BackupKey, error)
}

// ArchiveInfo is an archive with its content.
type ArchiveInfo struct {
	cluster.Archive
	// Spans lists the times that can be restored, the oldest first.
	Spans  []BackupSpan `json:"spans"`
	Copies []BackupCopy `json:"copies"`
	// OneHost is set if the only copy is on the same host as the data.
	OneHost bool `json:"one_host,omitempty"`
	// Failure is the error of the last backup, if any.
	Failure string `json:"failure,omitempty"`
}

// BackupSpan is a period that can be restored to any second, or a single moment.
type BackupSpan struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// First returns the first whole second that selects s in a restore.
func (s BackupSpan) First() time.Time { return s.From.Add(time.Second - 1).Truncate(time.Second) }

// BackupCopy describes the copy of an archive on a server or in the bucket.
type BackupCopy struct {
	Place   string `json:"place"`
	Bytes   int64  `json:"bytes"`
	Failure string `json:"failure,omitempty"`
}

// The actions of BackUp and CopyVolume.
const (
	BackUpNow    = "now"
	BackUpVerify = "verify"
	BackUpOn     = "on"
	BackUpOff    = "off"
	CopyRestore  = "restore"
	CopyClone    = "clone"
	CopyMove     = "move"
)

// BackUp makes a backup, tests a restore, or switches the schedule on or off.
type BackUp struct {
	Action string `json:"action" enum:"now,verify,on,off"`
}

// CopyVolume fills the volume Name from a backup or from the volume itself. After a move, Name has the old data.
type CopyVolume struct {
	Action string             `json:"action" enum:"restore,clone,move"`
	Name   cluster.VolumeName `json:"name"`
	Node   string             `json:"node,omitempty" doc:"Name or ID of the node for the copy"`
	To     time.Time          `json:"to,omitzero" required:"false" doc:"Restore the last backup before this time; by default the latest"`
	// InPlace makes the restored data replace the volume. Name is then empty, and the server names the old data.
	InPlace bool               `json:"in_place,omitempty" doc:"Replace the volume with the restored data, and keep the old data in another volume"`
	From    cluster.VolumeName `json:"from,omitempty" doc:"With in_place, copy this volume instead of a backup"`
}

// BackupStorage names the bucket that gets copies of all backups; nil means none.
type BackupStorage struct {
	Bucket *cluster.Bucket  `json:"bucket,omitempty"`
	Secret cluster.Redacted `json:"secret,omitempty" maxLength:"1000"`
}

// BackupStorageInfo describes the bucket; nil means none.
type BackupStorageInfo struct {
	Bucket *cluster.Bucket `json:"bucket,omitempty"`
	// State is nil until the leader has listed the bucket.
	State *StateBackup `json:"state,omitempty"`
	// Warnings name the lifecycle rules that the bucket lacks.
	Warnings []string `json:"warnings,omitempty"`
}

// StateBackup describes the scheduled backups of the cluster state.
type StateBackup struct {
	// ID and At identify the newest backup; they are empty if there is none.
	ID string    `json:"id,omitempty"`
	At time.Time `json:"at,omitzero" required:"false"`
	// Failure is the cause if the last attempt failed.
	Failure string `json:"failure,omitempty"`
}

// BackupKey holds an age identity, the private key of the backups.
type BackupKey struct {
	Key string `json:"key"`
}

type storageInput struct{ Body BackupStorage }

type backUpInput struct {
	App  cluster.AppName    `path:"app" doc:"The name of the app or database"`
	Name cluster.VolumeName `path:"volume" doc:"The volume's name"`
	Body BackUp
}

type copyVolumeInput struct {
	App  cluster.AppName    `path:"app" doc:"The name of the app or database"`
	Name cluster.VolumeName `path:"volume" doc:"The volume's name"`
	Body CopyVolume
}

func addBackupRoutes(t *rest.Table, s BackupService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/backups", Name: "list-backups",
		Summary: "List the backups of an app's volumes", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) ([]ArchiveInfo, error) {
		return list(s.Archives(ctx, in.App))
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/volumes/{volume}/backups", Name: "back-up-volume",
		Summary: "Create, verify or schedule backups", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *backUpInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.BackUp(ctx, in.App, in.Name, in.Body, report)
		})
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/volumes/{volume}/copies", Name: "copy-volume",
		Summary: "Restore, clone or move a volume", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *copyVolumeInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.CopyVolume(ctx, in.App, in.Name, in.Body, report)
		})
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/backup-storage", Name: "get-backup-storage",
		Summary: "Show the backup bucket", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, _ *noInput) (*BackupStorageInfo, error) {
		return s.BackupStorage(ctx)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/backup-storage", Name: "remove-backup-storage",
		Summary: "Stop copying backups to the bucket", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, _ *noInput) error {
		return s.SetBackupStorage(ctx, BackupStorage{})
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/backup-storage", Name: "set-backup-storage",
		Summary: "Set the backup bucket", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *storageInput) error {
		in.Body.Bucket = cmp.Or(in.Body.Bucket, &cluster.Bucket{}) // a body without one is not valid, and removes nothing
		return s.SetBackupStorage(ctx, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/backup-key", Name: "reveal-backup-key",
		Summary: "Show the backup encryption key", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, _ *noInput) (*BackupKey, error) {
		return s.BackupKey(ctx)
	})
}

func (c *Client) Archives(ctx context.Context, app cluster.AppName) ([]ArchiveInfo, error) {
	return rest.Call[[]ArchiveInfo](ctx, c.rest, rest.Request{Path: appPath(app, "backups")})
}

func (c *Client) BackUp(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in BackUp,
	report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "volumes", string(volume), "backups"),
		Body: in}, report)
}

func (c *Client) CopyVolume(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in CopyVolume,
	report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "volumes", string(volume), "copies"),
		Body: in}, report)
}

func (c *Client) BackupStorage(ctx context.Context) (*BackupStorageInfo, error) {
	return rest.Call[*BackupStorageInfo](ctx, c.rest, rest.Request{Path: "/v1/backup-storage"})
}

func (c *Client) SetBackupStorage(ctx context.Context, in BackupStorage) error {
	if in.Bucket == nil {
		return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: "/v1/backup-storage"})
	}
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPut, Path: "/v1/backup-storage", Body: in})
}

func (c *Client) BackupKey(ctx context.Context) (*BackupKey, error) {
	return rest.Call[*BackupKey](ctx, c.rest, rest.Request{Path: "/v1/backup-key"})
}
