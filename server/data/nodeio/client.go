package nodeio

import (
	"context"
	"fmt"
	"io"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// Sessions has the calls of the nodes that are connected. *mesh.SessionServer is one.
type Sessions interface {
	// Node returns an error of KindUnavailable if the node is not connected.
	Node(id cluster.NodeID) (mesh.NodeCalls, error)
	Volume(ctx context.Context, id cluster.NodeID, in mesh.VolumeRequest, t mesh.Terminal) error
	ForeignVolumes(ctx context.Context, id cluster.NodeID) ([]mesh.ForeignVolume, error)
	AdoptVolume(ctx context.Context, id cluster.NodeID, in mesh.AdoptRequest) error
}

// Client reaches the data on nodes through their agents, which are connected to the leader only. It is safe for concurrent use.
type Client struct {
	*control.Plane
	Sessions Sessions
}

// Connected reports whether the agent of a node has a session with this server.
func (c Client) Connected(node cluster.NodeID) bool {
	_, err := c.Sessions.Node(node)
	return err == nil
}

// ReadVolume writes the snapshot of a volume as a tar archive. It fails for a volume without data.
func (c Client) ReadVolume(ctx context.Context, v *cluster.Volume, to io.Writer) error {
	if !v.Written {
		return fmt.Errorf("volume %s has no data yet", v.Name)
	}
	return c.Sessions.Volume(ctx, v.Node, mesh.VolumeRequest{App: v.App, Volume: c.Store.State().RefOf(v).Mount},
		&mesh.Bytes{In: strings.NewReader(""), Out: to})
}

// RecordAccess writes the event of a user's access to files. The access must not happen if that fails.
func (c Client) RecordAccess(ctx context.Context, action string, app cluster.AppName, volume cluster.VolumeName, text string) error {
	event := command.Audit{By: c.By(ctx), Action: action, App: app, Target: string(volume), Text: text}
	if c.Store.State().LookupApp(app) == nil {
		event.App, event.Text = "", text+" of the destroyed app "+string(app)
	}
	_, err := c.Store.Propose(ctx, event)
	return err
}
