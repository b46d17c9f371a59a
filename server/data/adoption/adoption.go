package adoption

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

const (
	// listTime limits the wait for the lists of all nodes, of which maxParallel are asked at a time.
	listTime    = 10 * time.Second
	maxParallel = 64
	// adoptTime limits an adoption, which continues if its caller leaves.
	adoptTime = 2 * time.Minute
	// idGap is the number of records that may be created while a node labels a volume with its new ID.
	idGap = 1000
)

// Nodes reaches the engines of nodes.
type Nodes interface {
	ForeignVolumes(ctx context.Context, node cluster.NodeID) ([]mesh.ForeignVolume, error)
	AdoptVolume(ctx context.Context, node cluster.NodeID, in mesh.AdoptRequest) error
}

// Config configures a Service.
type Config struct {
	Volumes api.VolumeServices
	Nodes   Nodes
	// Filled keeps a volume from counting as missing until its node's next report.
	Filled func(cluster.VolumeID)
}

// Service adds the volumes of other clusters to the orphans of Config.Volumes.
type Service struct {
	api.VolumeServices
	plane  *control.Plane
	config Config

	mu sync.Mutex
	// attempts gives each adoption its own ID, even if the one before it was not recorded. Guarded by mu.
	attempts uint64
}

// New returns a Service.
func New(p *control.Plane, c Config) *Service {
	return &Service{VolumeServices: c.Volumes, plane: p, config: c}
}

// located is a foreign volume with its node.
type located struct {
	mesh.ForeignVolume
	node *cluster.Node
}

func (v located) id() cluster.VolumeID { return v.Held.ID.In(v.Cluster) }

// list skips the nodes that do not respond, like the list of the cluster's own orphans.
func (s *Service) list(ctx context.Context, st *cluster.State) []located {
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	nodes := slices.DeleteFunc(slices.Collect(st.Nodes()), func(n *cluster.Node) bool {
		return !n.Apps || n.State == cluster.NodeDown || !n.Supports(mesh.LevelAdoption)
	})
	found := make([][]located, len(nodes))
	var g errgroup.Group
	g.SetLimit(maxParallel)
	for i, n := range nodes {
		g.Go(func() error {
			all, err := s.config.Nodes.ForeignVolumes(ctx, n.ID)
			for _, v := range all {
				found[i] = append(found[i], located{v, n})
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		s.plane.Log.Warn("volumes of other clusters not listed", "err", err)
	}
	return slices.Concat(found...)
}

func (s *Service) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	all, err := s.VolumeServices.OrphanedVolumes(ctx)
	if err != nil {
		return nil, err
	}
	for _, v := range s.list(ctx, s.plane.Store.State()) {
		v.Held.ID = v.id()
		all = append(all, api.OrphanedVolume{HeldVolume: v.Held, Node: v.node.ID, NodeName: v.node.Name})
	}
	return all, nil
}

// find returns a foreign volume. node may be "" if only one node has it.
func (s *Service) find(ctx context.Context, id cluster.VolumeID, node string) (located, error) {
	var on cluster.NodeID
	st, err := s.plane.ReadState(ctx)
	if err == nil && node != "" {
		on, err = control.NodeNamed(st, node)
	}
	if err != nil {
		return located{}, err
	}
	switch found := slices.DeleteFunc(s.list(ctx, st), func(v located) bool { return v.id() != id || on != "" && v.node.ID != on }); {
	case len(found) == 0:
		return located{}, cluster.NotFound("volume", "no orphaned volume %s", cluster.Quote(string(id))).
			Because("no node has it, or its cluster is running").WithFix("list them", "paas volumes orphans")
	case found[0].node != found[len(found)-1].node:
		return located{}, cluster.Conflict("volume_node", "more than one node has an orphaned volume %s", id).
			WithDetails("choose one with --node", "paas volumes orphans")
	default:
		return found[0], nil
	}
}

// AdoptVolume gives a foreign volume a new ID. If it is interrupted, the volume is an ordinary orphan of this cluster.
func (s *Service) AdoptVolume(ctx context.Context, id cluster.VolumeID, in api.AdoptVolume) (*api.VolumeInfo, error) {
	if !id.Foreign() {
		return s.VolumeServices.AdoptVolume(ctx, id, in)
	}
	v, err := s.find(ctx, id, in.Node)
	if err != nil {
		return nil, err
	}
	st := s.plane.Store.State()
	c := command.AdoptVolume{By: s.plane.By(ctx), App: in.App, Name: cmp.Or(in.Name, v.Held.DefaultName()), Node: v.node.ID}
	c.Held = cluster.HeldVolume{ID: s.nextID(st), App: c.App, Name: c.Name, Born: c.At.UnixNano(), DockerName: v.Held.DockerName,
		Location: v.Held.Location}
	if _, err := st.Volume(c.App, c.Name); err == nil {
		return nil, cluster.Conflict("volume_exists", "volume %s was not adopted", id).Because("app %s already has a volume %s", c.App, c.Name).
			WithFix("choose another name", "paas volumes adopt %s NAME -a %s", id, c.App)
	}
	if _, _, err := command.Apply(st, st.Index()+1, c); err != nil { // before the node changes anything
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), adoptTime)
	defer cancel()
	if err := s.config.Nodes.AdoptVolume(ctx, c.Node, mesh.AdoptRequest{Volume: v.ForeignVolume, As: c.Held}); err != nil {
		return nil, err
	}
	s.config.Filled(c.Held.ID)
	if _, err := s.plane.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	return s.Volume(ctx, c.App, c.Name)
}

func (s *Service) nextID(st *cluster.State) cluster.VolumeID {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempts++
	return cluster.VolumeID(fmt.Sprint("vol-", st.Sequence()+idGap+s.attempts))
}

// DestroyOrphanedVolume refuses a foreign volume, whose cluster may only be stopped.
func (s *Service) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error {
	if id.Foreign() {
		return cluster.Conflict("volume_used", "volume %s was not destroyed", cluster.Quote(string(id))).Because("it belongs to another cluster").
			WithFix("if that cluster is gone for good, adopt the volume and then destroy it", "paas volumes adopt --help")
	}
	return s.VolumeServices.DestroyOrphanedVolume(ctx, id, node, confirm)
}
