package api

import (
	"context"
	"net/http"
	"net/url"

	"paas/cluster"
)

// VolumeServices are all operations on volumes.
type VolumeServices interface {
	VolumeService
	VolumeRecoveryService
}

// VolumeRecoveryService resolves differences between the cluster state and the volumes that nodes have.
type VolumeRecoveryService interface {
	// OrphanedVolumes lists the volumes that nodes have and no app does.
	OrphanedVolumes(ctx context.Context) ([]OrphanedVolume, error)
	// AdoptVolume gives an orphan to an app. It is KindConflict if a replica may be using another copy of it.
	AdoptVolume(ctx context.Context, id cluster.VolumeID, in AdoptVolume) (*VolumeInfo, error)
	// DestroyOrphanedVolume deletes an orphan's data. node may be "" if only one has it; confirm repeats id.
	DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error
	// AcceptVolumeLoss replaces a volume, given by name or ID, with an empty one. It is KindConflict unless the
	// data is missing or the node was removed, and for the primary of a service with a standby.
	AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName, in AcceptVolumeLoss) (*VolumeInfo, error)
}

// OrphanedVolume is a volume on a node that the cluster state does not place there.
type OrphanedVolume struct {
	cluster.HeldVolume
	Node     cluster.NodeID `json:"node"`
	NodeName string         `json:"node_name"`
	// CopyOf is the same volume as the state has it, on another node or on none.
	CopyOf *VolumeInfo `json:"copy_of,omitempty"`
}

// AdoptVolume names the app that gets an orphan, which need not exist yet. Name "" keeps the orphan's name.
// Node is needed if several nodes have the orphan.
type AdoptVolume struct {
	App  cluster.AppName    `json:"app"`
	Name cluster.VolumeName `json:"name,omitempty"`
	Node string             `json:"node,omitempty"`
}

// AcceptVolumeLoss repeats the volume's name or ID.
type AcceptVolumeLoss struct {
	Confirm cluster.VolumeName `json:"confirm"`
}

type adoptVolumeInput struct {
	ID   cluster.VolumeID `path:"id" doc:"The volume's ID"`
	Body AdoptVolume
}

type destroyOrphanInput struct {
	ID      cluster.VolumeID `path:"id" doc:"The volume's ID"`
	Node    string           `query:"node" doc:"The node's name or ID, if several nodes have the volume"`
	Confirm cluster.VolumeID `query:"confirm" required:"true" doc:"The volume's ID again"`
}

type acceptVolumeLossInput struct {
	App  cluster.AppName    `path:"app" doc:"The app's name"`
	Name cluster.VolumeName `path:"volume" doc:"The volume's name or ID"`
	Body AcceptVolumeLoss
}

const orphansPath = "/v1/orphaned-volumes"

func addVolumeRecoveryRoutes(t *table, s VolumeRecoveryService) {
	owner := onCluster(cluster.RoleOwner) // an orphan may hold the data of any app
	handle(t, spec{method: http.MethodGet, path: orphansPath, name: "list-orphaned-volumes", summary: "List the volumes that nodes have and no app does",
		rule: owner}, func(ctx context.Context, _ *noInput) ([]OrphanedVolume, error) { return list(s.OrphanedVolumes(ctx)) })
	handle(t, spec{method: http.MethodPost, path: orphansPath + "/{id}/adoption", name: "adopt-volume", summary: "Give an orphaned volume to an app",
		rule: owner}, func(ctx context.Context, in *adoptVolumeInput) (*VolumeInfo, error) {
		return s.AdoptVolume(ctx, in.ID, in.Body)
	})
	perform(t, spec{method: http.MethodDelete, path: orphansPath + "/{id}", name: "destroy-orphaned-volume", summary: "Destroy an orphaned volume and its data",
		rule: owner}, func(ctx context.Context, in *destroyOrphanInput) error {
		return s.DestroyOrphanedVolume(ctx, in.ID, in.Node, in.Confirm)
	})
	handle(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/volumes/{volume}/loss", name: "accept-volume-loss", summary: "Replace a lost volume with an empty one",
		rule: onApp(cluster.RoleOperator)}, func(ctx context.Context, in *acceptVolumeLossInput) (*VolumeInfo, error) {
		return s.AcceptVolumeLoss(ctx, in.App, in.Name, in.Body)
	})
}

// OrphanedVolumes lists the volumes that nodes have and no app does.
func (c *Client) OrphanedVolumes(ctx context.Context) ([]OrphanedVolume, error) {
	return call[[]OrphanedVolume](ctx, c, request{path: orphansPath})
}

// AdoptVolume gives an orphaned volume to an app.
func (c *Client) AdoptVolume(ctx context.Context, id cluster.VolumeID, in AdoptVolume) (*VolumeInfo, error) {
	return call[*VolumeInfo](ctx, c, request{method: http.MethodPost, path: orphansPath + "/" + url.PathEscape(string(id)) + "/adoption", in: in})
}

// DestroyOrphanedVolume deletes the data of an orphaned volume.
func (c *Client) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error {
	query := url.Values{"confirm": {string(confirm)}}
	if node != "" {
		query.Set("node", node)
	}
	return c.send(ctx, request{method: http.MethodDelete, path: orphansPath + "/" + url.PathEscape(string(id)), query: query})
}

// AcceptVolumeLoss replaces a lost volume with an empty one.
func (c *Client) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName, in AcceptVolumeLoss) (*VolumeInfo, error) {
	return call[*VolumeInfo](ctx, c, request{method: http.MethodPost, path: appPath(app, "volumes", string(name), "loss"), in: in})
}
