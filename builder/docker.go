package builder

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/registry"
	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"

	"paas/builder/cgroup"
	"paas/builder/detect"
	"paas/builder/layerstore"
	"paas/builder/plain"
	"paas/cluster"
	"paas/internal/docker"
)

// The labels of everything that the product makes in the engine.
const (
	labelCluster = "paas.cluster"
	labelApp     = "paas.app"
)

// unreachable is an error of the engine, not of the source.
func unreachable(what string, err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s: %w", what, err)
	}
	if client.IsErrConnectionFailed(err) {
		return cluster.Errorf(cluster.KindUnavailable, "engine", "cannot %s", what).Because("Docker is not responding").
			WithHint("check it with: docker info").Wrap(err)
	}
	return fmt.Errorf("%s: %w", what, err)
}

// refused is unreachable, but for what the engine says about the source before
// it begins: the classic builder reads the Dockerfile first.
func refused(what string, err error) error {
	if errdefs.IsInvalidArgument(err) {
		return &engineError{text: engineText(err)}
	}
	return unreachable(what, err)
}

// buildKitAPI is the first API version that speaks BuildKit.
const buildKitAPI = "1.39"

// best says which builder of the engine to use for a network. Only the classic
// one joins named networks.
func (e *engine) best(ctx context.Context, want Engine, on string) (Engine, error) {
	a, err := e.negotiate(ctx)
	if err != nil {
		return "", err
	}
	if want != EngineAuto {
		return want, nil
	}
	if versions.LessThan(a.client.ClientVersion(), buildKitAPI) || a.system == "windows" {
		return EngineClassic, nil
	}
	switch on {
	case "", "default", "bridge", "host", "none":
		return EngineBuildKit, nil
	}
	return EngineClassic, nil
}

// hasNetwork reports whether the engine has a network of that name. One that
// does not answer has none; the build says so.
func (e *engine) hasNetwork(ctx context.Context, name string) bool {
	_, err := e.client().NetworkInspect(ctx, name, network.InspectOptions{})
	return err == nil
}

// hosts are the names that build steps know beside those of DNS: the host's, as in the
// app's containers. It is a name only; what answers there is the firewall's to say.
func (e *engine) hosts(ctx context.Context) []string {
	bridge, err := e.client().NetworkInspect(ctx, network.NetworkBridge, network.InspectOptions{})
	if err != nil || versions.LessThan(e.client().ClientVersion(), docker.HostGatewaySince) {
		return nil
	}
	return []string{docker.HostName + ":" + docker.HostAddress(&bridge)}
}

// modern reports whether the engine's own Dockerfile frontend knows
// here-documents, as of Docker Engine 23.
func (e *engine) modern() bool {
	return versions.GreaterThanOrEqualTo(e.client().ClientVersion(), "1.42")
}

// keysMounts reports whether the mounts of a step are known to be part of its cache key. Early releases of BuildKit
// omitted them, and 20.10.24 is the oldest engine that was tested.
func (e *engine) keysMounts(ctx context.Context) bool {
	if e.modern() {
		return true
	}
	v, err := e.client().ServerVersion(ctx)
	number, _, _ := strings.Cut(v.Version, "+") // Debian appends +dfsg1
	return err == nil && versions.GreaterThanOrEqualTo(number, "20.10.24")
}

// controlGroups says where the engine's builds run.
func (e *engine) controlGroups(ctx context.Context) (cgroup.Engine, error) {
	info, err := e.client().Info(ctx)
	if err != nil {
		return cgroup.Engine{}, unreachable("get Docker's cgroup configuration", err)
	}
	return cgroup.Engine{Driver: info.CgroupDriver, Beside: cgroup.Beside("/run/docker.pid"), Version: info.CgroupVersion, MemoryBytes: info.MemTotal,
		Rootless: slices.Contains(info.SecurityOptions, "name=rootless"), Local: strings.HasPrefix(e.client().DaemonHost(), "unix://")}, nil
}

// facts describes an image that the engine has; ok is false when it has none.
func (e *engine) facts(ctx context.Context, ref string, options ...client.ImageInspectOption) (facts detect.ImageFacts, ok bool, err error) {
	in, ok, err := e.inspect(ctx, ref, options...)
	if !ok {
		return detect.ImageFacts{}, false, err
	}
	return inspectedFacts(in, ref), true, nil
}

// inspect returns the engine's description of an image; ok is false when it has none.
func (e *engine) inspect(ctx context.Context, ref string, options ...client.ImageInspectOption) (in image.InspectResponse, ok bool, err error) {
	in, err = e.client().ImageInspect(ctx, ref, options...)
	if errdefs.IsNotFound(err) {
		return in, false, nil
	}
	if err != nil {
		return in, false, unreachable("inspect image "+ref, err)
	}
	e.containerd.Store(in.Descriptor != nil)
	return in, true, nil
}

func inspectedFacts(in image.InspectResponse, ref string) detect.ImageFacts {
	facts := detect.ImageFacts{ID: in.ID, Digest: digestIn(in.RepoDigests, ref), Arch: in.Architecture, SizeBytes: in.Size}
	facts.Names = slices.Concat(in.RepoTags, in.RepoDigests)
	if in.Config == nil {
		return facts
	}
	facts.Command, facts.Entrypoint = in.Config.Cmd, in.Config.Entrypoint
	if in.Config.Healthcheck != nil {
		facts.Health = in.Config.Healthcheck.Test
	}
	facts.WorkDir = in.Config.WorkingDir
	facts.Labels, facts.Triggers = in.Config.Labels, in.Config.OnBuild
	facts.Volumes = slices.Sorted(maps.Keys(in.Config.Volumes))
	for p := range in.Config.ExposedPorts {
		port, protocol, _ := strings.Cut(string(p), "/")
		var n int
		if _, err := fmt.Sscanf(port, "%d", &n); err == nil && n > 0 && (protocol == "" || protocol == "tcp") {
			facts.Ports = append(facts.Ports, n)
		}
	}
	slices.Sort(facts.Ports)
	return facts
}

// imageLocation is where the engine keeps an image.
type imageLocation struct {
	root    string // the engine's data directory
	id      string
	diffIDs []string
}

// locate returns the location of an image, or errNoImageFiles if package layerstore does not know the engine's store.
func (e *engine) locate(ctx context.Context, ref string) (imageLocation, error) {
	if e.containerd.Load() {
		return imageLocation{}, errNoImageFiles
	}
	in, err := e.client().ImageInspect(ctx, ref)
	if err != nil {
		return imageLocation{}, unreachable("inspect image "+ref, err)
	}
	top := in.GraphDriver.Data["UpperDir"] // ROOT/overlay2/ID/diff
	if in.GraphDriver.Name != layerstore.Driver || top == "" {
		return imageLocation{}, errNoImageFiles
	}
	return imageLocation{root: filepath.Join(top, "../../.."), id: in.ID, diffIDs: in.RootFS.Layers}, nil
}

// tag gives an image one more name.
func (e *engine) tag(ctx context.Context, id, ref string) error {
	if err := e.client().ImageTag(ctx, id, ref); err != nil {
		return unreachable("tag image "+ref, err)
	}
	return nil
}

// push sends a tagged image to its registry and says nothing of what it became:
// the registry knows.
func (e *engine) push(ctx context.Context, ref, arch string, to cluster.RegistryEndpoint) error {
	auth, err := registry.EncodeAuthConfig(registry.AuthConfig{
		Username: to.Username, Password: to.Password.Reveal(), ServerAddress: to.Address,
	})
	if err != nil {
		return fmt.Errorf("push image: %w", err)
	}
	body, err := e.client().ImagePush(ctx, ref, image.PushOptions{RegistryAuth: auth, Platform: e.foreignPlatform(arch)})
	if err != nil {
		return unreachable("push image "+ref, err)
	}
	defer body.Close()
	err = readMessages(body, func(message) error { return nil })
	var ended *engineError
	if errors.As(err, &ended) { // a full disk, most likely: nothing that the source could mend
		return cluster.Errorf(cluster.KindUnavailable, "store", "the image was built but cannot be stored").Because("%s", plain.Line(ended.text)).
			WithHint("check the server's disk space and log, then deploy again")
	}
	if err != nil {
		return fmt.Errorf("push image %s: %w", ref, err)
	}
	return nil
}

// message is one line of the engine's JSON streams.
type message struct {
	Stream      string          `json:"stream"`
	Status      string          `json:"status"`
	ID          string          `json:"id"`
	Aux         json.RawMessage `json:"aux"`
	Error       string          `json:"error"`
	ErrorDetail struct {
		Message string `json:"message"`
	} `json:"errorDetail"`
}

// engineError is what a stream ended with: the work failed, the engine did not.
type engineError struct {
	text string
	step *step // the one that has failed; nil if that is unknown
	// outOfMemory is set if any build on the node has exceeded the limit of memoryBytes meanwhile.
	// thrashed is set if paas has stopped the build, because it made no progress within that limit.
	outOfMemory, thrashed  bool
	memoryBytes, nodeBytes int64
}

// Error is the engine's own text.
func (e *engineError) Error() string { return e.text }

// readMessages calls each for every message of a stream until it ends.
func readMessages(r io.Reader, each func(message) error) error {
	dec := json.NewDecoder(r)
	for {
		var m message
		err := dec.Decode(&m)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read Docker response: %w", err)
		}
		if m.Error != "" || m.ErrorDetail.Message != "" {
			text := cmp.Or(m.ErrorDetail.Message, m.Error)
			return &engineError{text: text}
		}
		if err := each(m); err != nil {
			return err
		}
	}
}

// ownedImage is one image in the engine, with the names it has.
type ownedImage struct {
	ID   string
	Refs []string // tags and digests
}

// images lists the images that have a name which begins with one of names, or no
// name and the cluster's label.
func (e *engine) images(ctx context.Context, id cluster.ClusterID, names []string) ([]ownedImage, error) {
	all, err := e.client().ImageList(ctx, image.ListOptions{})
	if err != nil {
		return nil, unreachable("list images", err)
	}
	var out []ownedImage
	for _, s := range all {
		o := ownedImage{ID: s.ID}
		for _, ref := range append(s.RepoTags, s.RepoDigests...) {
			if !strings.HasPrefix(ref, "<none>") {
				o.Refs = append(o.Refs, ref)
			}
		}
		labelled := id != "" && s.Labels[labelCluster] == string(id)
		if labelled && len(o.Refs) == 0 || slices.ContainsFunc(o.Refs, startsWith(names)) {
			out = append(out, o)
		}
	}
	return out, nil
}

// startsWith makes a function that reports whether a text begins with one of names.
func startsWith(names []string) func(string) bool {
	return func(s string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(s, n) })
	}
}

// remove takes a name, or an image without one, away. What a container still
// uses stays, and false is returned.
func (e *engine) remove(ctx context.Context, ref string) (bool, error) {
	_, err := e.client().ImageRemove(ctx, ref, image.RemoveOptions{PruneChildren: true})
	switch {
	case err == nil, errdefs.IsNotFound(err):
		return true, nil
	case errdefs.IsConflict(err):
		return false, nil
	}
	return false, unreachable("remove image "+ref, err)
}

// decodeAux reads BuildKit's progress, which the engine sends as base64 in JSON.
func decodeAux(aux json.RawMessage) ([]byte, error) {
	var text string
	if err := json.Unmarshal(aux, &text); err != nil {
		return nil, fmt.Errorf("read Docker response: %w", err)
	}
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("read Docker response: %w", err)
	}
	return b, nil
}

// noSpace is the kernel's ENOSPC in the engine's own words (strerror).
const noSpace = "no space left on device"

// engineOutOfSpace reports whether the engine could not write. A step that met a
// full file system says so in its output alone and ends with a code of its own.
func engineOutOfSpace(e *engineError) bool {
	return strings.Contains(strings.ToLower(e.text), noSpace) && !exitCodeRE().MatchString(e.text)
}
