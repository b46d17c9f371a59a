package mesh

import (
	"context"

	"paas/cluster"
)

// VolumeReport lists all volumes of the cluster that a node has.
type VolumeReport struct {
	Held []cluster.HeldVolume `cbor:"1,keyasint,omitempty"`
	// Unknown is set if the node's engine does not respond.
	Unknown bool `cbor:"2,keyasint,omitempty"`
}

// VolumeRequest reads or fills a volume, whether or not a replica has it. The data travels as a tar (agent/snapshot).
type VolumeRequest struct {
	App cluster.AppName
	// Volume is created and filled if it is Fresh, and read otherwise.
	Volume cluster.Mount
}

// VolumeCall carries out a VolumeRequest, and returns 0.
type VolumeCall func(ctx context.Context, in VolumeRequest, t Terminal) (int, error)

// Volume asks a connected node to read or fill a volume.
func (s *SessionServer) Volume(ctx context.Context, id cluster.NodeID, in VolumeRequest, t Terminal) error {
	node, err := s.Node(id)
	if err == nil {
		_, err = callPeerTerminal(ctx, node.(remoteNode).peer, "volume", in, t)
	}
	return err
}
