package mesh

import (
	"context"
	"time"

	"paas/cluster"
)

// VolumeReport lists all volumes of the cluster that a node has.
type VolumeReport struct {
	Held []cluster.HeldVolume `cbor:"1,keyasint,omitempty"`
	// Unknown is set if the node's engine does not respond.
	Unknown bool `cbor:"2,keyasint,omitempty"`
	// Offers are the directories that the node offers for volumes, sorted.
	Offers []cluster.OfferStatus `cbor:"3,keyasint,omitempty"`
}

// VolumeRequest reads or fills a volume, whether or not a replica has it. The data travels as a tar (agent/snapshot).
type VolumeRequest struct {
	App cluster.AppName
	// Move makes the node the source or the destination of a live move. It needs cluster.LevelLiveMoves.
	Move bool `cbor:",omitempty"`
	// Volume is created and filled if it is Fresh, and read otherwise.
	Volume cluster.Mount
	// Increment reads the volume in the protocol of package increment, from cluster.LevelIncrementalBackups on.
	Increment bool `cbor:",omitempty"`
	// Check only tests whether the existing directory of Volume can be mounted. It needs cluster.LevelOffers.
	Check bool `cbor:",omitempty"`
	// Files replaces that with an operation for a user.
	Files *FilesRequest `cbor:",omitempty"`
}

// LevelVolumeFiles is the feature level of nodes that know VolumeRequest.Files.
const LevelVolumeFiles = cluster.LevelVolumeFiles

// FilesAction is the operation of a FilesRequest.
type FilesAction string

// The operations on the files of a volume.
const (
	FilesImport FilesAction = "import" // fills a fresh volume from an untrusted archive; the output is an ImportResult
	FilesList   FilesAction = "list"   // the output is a VolumeDirectory
	FilesRead   FilesAction = "read"   // the output is the file
	FilesWrite  FilesAction = "write"  // the input is the file
)

// FilesRequest is an operation on the files of a volume. Structured output is JSON.
type FilesRequest struct {
	Action FilesAction
	// Path is relative to the volume, whose own directory is ".".
	Path string `cbor:",omitempty"`
	// After makes a list begin after that name.
	After string `cbor:",omitempty"`
	// Replace lets a write replace a file.
	Replace bool `cbor:",omitempty"`
	// Like is the volume whose owner and mode an import uses, if the archive has none for the volume's directory.
	Like *cluster.Mount `cbor:",omitempty"`
}

// ImportResult describes the entries of an archive.
type ImportResult struct {
	Files, Bytes int64 // of regular files
	// Pipes counts the named pipes that were skipped, and Attributes the entries that lost extended attributes.
	Pipes, Attributes int64
}

// VolumeDirectory lists a directory of a volume by name.
type VolumeDirectory struct {
	Files []VolumeFile `json:"files"`
	// Next is set if there are more files. It is the value of "after" that lists them.
	Next string `json:"next,omitempty"`
}

// VolumeFile is an entry of a VolumeDirectory.
type VolumeFile struct {
	Name     string    `json:"name"`
	Type     string    `json:"type" enum:"file,directory,symlink,other"`
	Bytes    int64     `json:"bytes,omitempty"`
	Mode     string    `json:"mode" doc:"The permissions in octal, such as 0644"`
	UID      int64     `json:"uid"`
	GID      int64     `json:"gid"`
	Modified time.Time `json:"modified"`
	Target   string    `json:"target,omitempty" doc:"The target of a symbolic link"`
}

// VolumeCall carries out a VolumeRequest, and returns 0.
type VolumeCall func(ctx context.Context, in VolumeRequest, t Terminal) (int, error)

// Volume asks a connected node to read or fill a volume.
func (s *SessionServer) Volume(ctx context.Context, id cluster.NodeID, in VolumeRequest, t Terminal) error {
	method := "volume"
	if in.Files != nil {
		method = "volume.files" // an older node would ignore the field
	}
	node, err := s.Node(id)
	if err == nil {
		_, err = callPeerTerminal(ctx, node.(remoteNode).peer, method, in, t)
	}
	return err
}

// LevelAdoption is the feature level of nodes that have AdoptionCalls.
const LevelAdoption = cluster.LevelAdoption

// ForeignVolume is a volume that another cluster has left on a node.
type ForeignVolume struct {
	Cluster cluster.ClusterID  `cbor:"1,keyasint"`
	Held    cluster.HeldVolume `cbor:"2,keyasint"`
}

// AdoptRequest makes a foreign volume the volume As of the node's cluster.
type AdoptRequest struct {
	Volume ForeignVolume      `cbor:"1,keyasint"`
	As     cluster.HeldVolume `cbor:"2,keyasint"`
}

// AdoptionCalls may be implemented in addition to NodeCalls.
type AdoptionCalls interface {
	// ForeignVolumes omits the volumes of clusters that run on the node's host.
	ForeignVolumes(ctx context.Context) ([]ForeignVolume, error)
	// AdoptVolume is KindConflict if the other cluster or a container uses the volume.
	AdoptVolume(ctx context.Context, in AdoptRequest) error
}

func addAdoptionMethods(methods map[string]method, calls NodeCalls) {
	if a, ok := calls.(AdoptionCalls); ok {
		methods["volume.foreign"] = unary(func(ctx context.Context, _ nothing) ([]ForeignVolume, error) { return a.ForeignVolumes(ctx) })
		methods["volume.adopt"] = unary(func(ctx context.Context, in AdoptRequest) (nothing, error) { return nothing{}, a.AdoptVolume(ctx, in) })
	}
}

// ForeignVolumes asks a connected node for the volumes of other clusters.
func (s *SessionServer) ForeignVolumes(ctx context.Context, id cluster.NodeID) ([]ForeignVolume, error) {
	node, err := s.Node(id)
	if err != nil {
		return nil, err
	}
	return callPeer[[]ForeignVolume](ctx, node.(remoteNode).peer, "volume.foreign", nothing{})
}

// AdoptVolume asks a connected node to take over the volume of another cluster.
func (s *SessionServer) AdoptVolume(ctx context.Context, id cluster.NodeID, in AdoptRequest) error {
	node, err := s.Node(id)
	if err == nil {
		_, err = callPeer[nothing](ctx, node.(remoteNode).peer, "volume.adopt", in)
	}
	return err
}
