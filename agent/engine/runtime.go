package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

// What the agent asks of a container engine. docker*.go is the one
// implementation; tests have another, and the same contract test runs on both.

// Errors that a runtime gives, wrapped; everything else is the engine's own text.
var (
	// ErrNoContainer: the container does not exist, or is not the cluster's.
	ErrNoContainer = errors.New("no such container")
	// ErrDown: the engine cannot be reached. What it last said may still be true.
	ErrDown = errors.New("cannot reach Docker")
	// ErrNoImage: neither the engine nor the registry has the image, for good.
	ErrNoImage = errors.New("no such image")
	// ErrNoVolume: the data of a volume that a replica had before is not here.
	ErrNoVolume = errors.New("its data is not on this node")
)

// Runtime is an engine, by what it is asked for.
type Runtime struct {
	Images     Images
	Containers Containers
	Volumes    Volumes
	Engine     Engine
	Terminals  Terminals
	Logs       LogSource
	Files      Files
	VolumeData VolumeData
}

// Images makes images present, and takes those away that were.
type Images interface {
	// Has reports whether the engine has the image, so that no registry is needed.
	Has(ctx context.Context, ref ImageRef) (bool, error)
	// Config is what the image says of itself.
	Config(ctx context.Context, ref ImageRef) (ImageConfig, error)
	// Fetch gets the image from its registry; ErrNoImage when that says it has none. It
	// calls progress whenever more of the image has arrived, and gives up when nothing
	// has for pullStallTimeout.
	Fetch(ctx context.Context, ref ImageRef, progress func()) error
	// Names are all names by digest that images with the cluster's label have.
	Names(ctx context.Context) ([]string, error)
	// Drop takes a name away, with the last one the image. One that is gone is gone;
	// what a container has stays.
	Drop(ctx context.Context, name string) (gone bool, err error)
}

// ImageConfig is what an image says of how it wants to run.
type ImageConfig struct {
	Entrypoint, Command []string // ENTRYPOINT and CMD
	Ports               []int    // EXPOSE, TCP only, sorted
	Env                 []string
	User                string
	StopSignal          string
	Generated           bool // it was built from a generated Dockerfile
	// Health is the image's HEALTHCHECK as a cluster.CheckCommand, or the zero Check.
	Health cluster.Check
}

// Containers are the cluster's containers on this engine. Methods that take an
// ID refuse, with ErrNoContainer, what does not bear the cluster's label.
type Containers interface {
	List(ctx context.Context) ([]Container, error)
	Inspect(ctx context.Context, id string) (Container, error)
	// Create makes a container and its place in the cluster's network. A leftover of
	// the same name is removed first. Its volumes are made if they are fresh; one that
	// is not there, or has lost its data, is ErrNoVolume.
	Create(ctx context.Context, s Spec) (id string, err error)
	Start(ctx context.Context, id string) error
	// Stop sends the stop signal, after grace SIGKILL, and returns when the container
	// ended. One that has ended is no error.
	Stop(ctx context.Context, id string, grace time.Duration) error
	// Remove kills and removes the container with its anonymous volumes. One that is
	// gone is no error.
	Remove(ctx context.Context, id string) error
}

// Volumes are the cluster's volumes on this engine. What does not bear its label is
// not touched.
type Volumes interface {
	// DestroyVolume removes a volume with its data. One that is gone is no error; one
	// that a container has, running or not, is.
	DestroyVolume(ctx context.Context, ref cluster.VolumeRef) error
	// ListVolumes returns all volumes in a fixed order, and updates their marks. The list is nil only if the engine
	// could not be asked. An error next to a list is about a mark.
	ListVolumes(ctx context.Context) ([]cluster.HeldVolume, error)
}

// VolumeData reaches the files of volumes. It needs root on the engine's host.
type VolumeData interface {
	// VolumeDir returns the folder of a volume. It makes one that is Fresh.
	VolumeDir(ctx context.Context, app cluster.AppName, m cluster.Mount) (string, error)
	// Freeze stops all processes of a container until Thaw.
	Freeze(ctx context.Context, id string) error
	Thaw(ctx context.Context, id string) error
}

// Engine is the engine itself.
type Engine interface {
	Info(ctx context.Context) (Info, error)
	// Watch calls news for what happens to the cluster's containers until ctx ends
	// or the engine goes. It calls connected once, when nothing can be missed any more.
	Watch(ctx context.Context, connected func(), news func(Event)) error
}

// Terminals attach to commands.
type Terminals interface {
	// Attach joins the streams of a created container, before it starts.
	Attach(ctx context.Context, id string, s Spec) (Stream, error)
	// Exec starts a command in a running container.
	Exec(ctx context.Context, id string, in mesh.ExecRequest) (Stream, error)
}

// Stream is an attached command. It is closed when the context that it was made
// with ends.
type Stream interface {
	io.WriteCloser // the command's input; Close is its end
	// Output copies what the command prints until it ends. A TTY has no stderr.
	Output(stdout, stderr io.Writer) error
	Resize(ctx context.Context, rows, cols uint16) error
	// Signal sends a signal by name, without "SIG".
	Signal(ctx context.Context, name string) error
	// Exit is the command's exit code, after Output returned.
	Exit(ctx context.Context) (int, error)
}

// Files copies files of running containers as tar, without a program of the image. What
// is not there is ErrNoPath.
type Files interface {
	// CopyIn makes a copy in the folder to, or under that name in the folder above.
	CopyIn(ctx context.Context, id, to string, from io.Reader) error
	CopyOut(ctx context.Context, id, from string, to io.Writer) error
}

// LogSource reads what containers printed.
type LogSource interface {
	// Logs calls line for each line kept, in order, then, with Follow, until the
	// container ends.
	Logs(ctx context.Context, id string, q LogQuery, line func(LogEntry) error) error
}

// LogQuery chooses lines of one container.
type LogQuery struct {
	Tail   int       // last N; 0 means none, -1 all
	Since  time.Time // strictly after; zero means from the start
	Follow bool
}

// LogEntry is one line.
type LogEntry struct {
	At     time.Time
	Stderr bool
	Text   string
}

// Info is what the agent reports of its engine.
type Info struct {
	Version     string
	Arch        string // GOARCH
	MemoryBytes int64
	CPUs        int
	Root        string // directory of images, containers and their logs
}

// Event says that something happened to a container: look again.
type Event struct {
	Container  string
	Allocation cluster.AllocationID
	OOM        bool
	Killed     bool // somebody had the engine end it
}

// Container is what the engine says of one of the cluster's containers.
type Container struct {
	ID         string
	Allocation cluster.AllocationID
	App        cluster.AppName
	Instance   string // "web.3"
	Spec       string // Spec.Hash of what it was made from
	Volumes    []cluster.VolumeID
	OneOff     string // for a one-off command, the agent's life that it belongs to
	Image      string // the name that it was made from

	// What follows is only filled by Inspect, but for Running.
	Running    bool
	Created    bool // never started
	Frozen     bool
	IP         string
	PID        int
	StartedAt  time.Time
	FinishedAt time.Time
	ExitCode   int
	OOM        bool
	Error      string // why the engine could not start it
}

// ImageRef names an image and where to fetch it.
type ImageRef struct {
	Registry cluster.RegistryEndpoint
	Image    cluster.Image
}

// String is the reference that the engine understands. An image without a
// repository is one that only this engine has: its digest is then its ID.
func (r ImageRef) String() string {
	if r.Image.Repository == "" {
		return r.Image.Digest
	}
	return r.Registry.Address + "/" + r.Image.Repository + "@" + r.Image.Digest
}

// Spec is everything a container is made from.
type Spec struct {
	Cluster    cluster.ClusterID
	Assignment mesh.Assignment
	Image      ImageRef
	OneOff     *OneOff  // nil for replicas
	Resolvers  []string // addresses of its name servers; nil means the engine's

	volumes map[cluster.VolumeID]string // what the engine calls them, as far as they were found
}

// OneOff describes the container of a one-off command, whose caller waits for it.
type OneOff struct {
	Name string // makes the container's name unique
	Life string // of the agent: what an earlier one left is removed
	TTY  bool
}

// name is the container's: readable, and unique per allocation.
func (s Spec) name() string {
	a := s.Assignment
	last := string(a.ID)
	if s.OneOff != nil {
		last = "run-" + s.OneOff.Name
	}
	return fmt.Sprintf("paas-%s-%s-%s-%d-%s", short(s.Cluster), a.App, a.Type, a.Slot, last)
}

// env is the environment in a fixed order.
func (s Spec) env() []string {
	env := make([]string, 0, len(s.Assignment.Env))
	for _, k := range slices.Sorted(maps.Keys(s.Assignment.Env)) {
		env = append(env, k+"="+s.Assignment.Env[k].Reveal())
	}
	return env
}

// StopGrace is how long a process has from SIGTERM to SIGKILL.
func StopGrace(p cluster.Process) time.Duration {
	if p.StopGrace > 0 {
		return p.StopGrace
	}
	return cluster.DefaultStopGrace
}

// Labels of everything that the agent makes. They are how it finds its own
// again; nothing else is ever touched.
const (
	labelCluster    = "paas.cluster"
	labelApp        = "paas.app"
	labelProcess    = "paas.process"
	labelInstance   = "paas.instance"
	labelAllocation = "paas.allocation"
	labelRelease    = "paas.release"
	labelSpec       = "paas.spec"
	labelOneOff     = "paas.oneoff"
	labelVolume     = "paas.volume"  // of a volume: its ID
	labelVolumes    = "paas.volumes" // of a container: those that it has
	labelBorn       = "paas.born"    // of a volume: cluster.Volume.Born
	labelName       = "paas.name"    // of a volume: for people
)

// labels are the container's.
func (s Spec) labels() map[string]string {
	a := s.Assignment
	l := map[string]string{
		labelCluster:    string(s.Cluster),
		labelApp:        string(a.App),
		labelProcess:    string(a.Type),
		labelInstance:   a.Instance(),
		labelAllocation: string(a.ID),
		labelRelease:    strconv.Itoa(int(a.Release)),
		labelSpec:       s.Hash(),
	}
	if s.OneOff != nil {
		l[labelOneOff] = s.OneOff.Life
	}
	if len(a.Mounts) > 0 {
		var ids []string
		for _, m := range a.Mounts {
			ids = append(ids, string(m.Volume))
		}
		l[labelVolumes] = strings.Join(ids, ",")
	}
	return l
}

// volumeName is what the engine calls a volume: readable, and of one volume for ever.
func (s Spec) volumeName(m cluster.Mount) string {
	if name := s.volumes[m.Volume]; name != "" {
		return name
	}
	return fmt.Sprintf("paas-%s-%s-%s-%s", short(s.Cluster), s.Assignment.App, m.Name, m.Volume)
}

// volumeLabels are that volume's.
func (s Spec) volumeLabels(m cluster.Mount) map[string]string {
	return map[string]string{labelCluster: string(s.Cluster), labelApp: string(s.Assignment.App), labelName: string(m.Name), labelVolume: string(m.Volume),
		labelBorn: strconv.FormatInt(m.Born, 10)}
}

// short is the part of a cluster's ID that names carry.
func short(id cluster.ClusterID) string { return string(id[:min(8, len(id))]) }

// networkName is the cluster's bridge network.
func networkName(id cluster.ClusterID) string { return id.Network() }

// bridgeName is that network's interface on the host, at most 15 bytes.
func bridgeName(id cluster.ClusterID) string { return "p-" + short(id) }

// ErrNoApps is the error of a request that needs a Runtime on a node that has none.
var ErrNoApps = cluster.Errorf(cluster.KindUnavailable, "node", "this node does not run apps")
