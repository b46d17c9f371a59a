package mesh

import (
	"context"
	"time"

	"paas/cluster"
)

// OfferedSizesTime limits the measurement of the volumes in offered directories, because a network share may be slow or hang.
const OfferedSizesTime = 10 * time.Second

// EngineUsage is the disk usage of a node's Docker Engine. Its fields are those of builder.EngineUsage.
type EngineUsage struct {
	ImageBytes, CacheBytes, ContainerBytes, VolumeBytes int64

	Containers   map[string]int64
	Volumes      map[cluster.VolumeID]int64
	Repositories map[string]int64
}

// OfferedSize is the size of a volume in an offered directory.
type OfferedSize struct {
	Bytes int64 `cbor:"1,keyasint,omitempty"`
	// Problem is the reason why Bytes covers only a part of the files, or "".
	Problem string `cbor:"2,keyasint,omitempty"`
}

// DiskCalls may be implemented in addition to NodeCalls. Nodes have them from cluster.LevelOffers on.
type DiskCalls interface {
	// EngineUsage can take minutes. It is meant for nodes that are no servers, because a server measures its own engine.
	EngineUsage(ctx context.Context) (EngineUsage, error)
	// OfferedSizes measures the cluster's volumes in offered directories, within OfferedSizesTime.
	OfferedSizes(ctx context.Context) (map[cluster.VolumeID]OfferedSize, error)
}

func addDiskMethods(methods map[string]method, calls NodeCalls) {
	if d, ok := calls.(DiskCalls); ok {
		methods["disk.engine"] = unary(func(ctx context.Context, _ nothing) (EngineUsage, error) { return d.EngineUsage(ctx) })
		methods["disk.offered"] = unary(func(ctx context.Context, _ nothing) (map[cluster.VolumeID]OfferedSize, error) {
			return d.OfferedSizes(ctx)
		})
	}
}

// EngineUsage asks a connected node for DiskCalls.EngineUsage.
func (s *SessionServer) EngineUsage(ctx context.Context, id cluster.NodeID) (EngineUsage, error) {
	node, err := s.Node(id)
	if err != nil {
		return EngineUsage{}, err
	}
	return callPeer[EngineUsage](ctx, node.(remoteNode).peer, "disk.engine", nothing{})
}

// OfferedSizes asks a connected node for DiskCalls.OfferedSizes.
func (s *SessionServer) OfferedSizes(ctx context.Context, id cluster.NodeID) (map[cluster.VolumeID]OfferedSize, error) {
	node, err := s.Node(id)
	if err != nil {
		return nil, err
	}
	return callPeer[map[cluster.VolumeID]OfferedSize](ctx, node.(remoteNode).peer, "disk.offered", nothing{})
}
