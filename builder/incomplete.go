package builder

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"strings"
	"time"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"
	control "github.com/moby/buildkit/api/services/control"
	"github.com/moby/buildkit/session/auth"
	"github.com/moby/buildkit/solver/pb"
	"github.com/opencontainers/go-digest"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"paas/builder/detect"
	"paas/builder/source"
	"paas/cluster"
	"paas/identity"
)

// incompleteManifest returns the digest of an image's manifest for arch if the engine lacks some of its layers, or else
// "". An empty arch is the engine's own. See "Incomplete pulls" in DESIGN.md.
func (e *engine) incompleteManifest(ctx context.Context, image detect.ImageFacts, arch string) (manifest string, err error) {
	if !e.containerd.Load() {
		return "", nil
	}
	in, err := e.client().ImageInspect(ctx, image.ID, client.ImageInspectWithManifests(true))
	if err != nil {
		return "", unreachable("inspect image "+image.ID, err)
	}
	return incompleteIn(in, arch), nil
}

// manifestsAPI is the first API version that lists the manifests of an image.
const manifestsAPI = "1.48"

// completeFacts is facts, but treats an image as missing if the engine lacks some of its layers.
func (e *engine) completeFacts(ctx context.Context, ref string) (facts detect.ImageFacts, ok bool, err error) {
	a, err := e.negotiate(ctx)
	if err != nil {
		return facts, false, err
	}
	in, ok, err := e.inspect(ctx, ref, client.ImageInspectWithManifests(!versions.LessThan(a.client.ClientVersion(), manifestsAPI)))
	if !ok || incompleteIn(in, "") != "" {
		return facts, false, err
	}
	return inspectedFacts(in, ref), true, nil
}

// incompleteIn is incompleteManifest for an inspection with manifests.
func incompleteIn(in image.InspectResponse, arch string) (manifest string) {
	arch = cmp.Or(arch, runtime.GOARCH)
	for _, m := range in.Manifests {
		switch {
		case m.ImageData == nil, m.Size.Content == 0: // an attestation, or a platform that was never pulled
		case m.Available && m.ImageData.Platform.Architecture == arch:
			return ""
		case m.Available:
		case m.ImageData.Platform.Architecture == arch:
			manifest = m.ID
		case manifest == "" && (in.Architecture == "" || in.Architecture == m.ImageData.Platform.Architecture):
			manifest = m.ID // the image may have no manifest for arch
		}
	}
	return manifest
}

// completePull fetches the layers that a pull has skipped, and describes the image again. Its error is never a
// *pullError, because no build may continue with an image whose ONBUILD instructions are unknown.
func (j *job) completePull(ctx context.Context, ref, arch string, image detect.ImageFacts) (detect.ImageFacts, error) {
	e := j.b.engine
	manifest, err := e.incompleteManifest(ctx, image, arch)
	if manifest == "" {
		return image, err
	}
	j.out.indented("Fetching the layers that Docker skipped")
	defer j.b.recordCacheUse(j.req.Key, time.Now())
	temporary := namesOf(j.b.config.Cluster) + "layers:" + identity.NewID()
	defer j.untag(ctx, temporary)
	login, err := j.currentLogin(ctx, ref)
	if err == nil {
		err = e.fetchLayers(ctx, repositoryName(ref)+"@"+manifest, temporary, login)
	}
	if err != nil {
		return image, cmp.Or(ctx.Err(), incompletePull(ref, err))
	}
	image, found, err := e.facts(ctx, ref)
	if found {
		manifest, err = e.incompleteManifest(ctx, image, arch)
	}
	if err == nil && manifest != "" {
		err = incompletePull(ref, errors.New("they are still missing after a second download"))
	}
	return image, err
}

func incompletePull(ref string, cause error) error {
	if strings.Contains(strings.ToLower(cause.Error()), noSpace) {
		return source.DiskFull("cannot pull image "+ref, cause)
	}
	text, _, _ := strings.Cut(status.Convert(cause).Message(), " - Server message")
	return detect.Failed("image", "cannot fetch the layers of image %s that Docker skipped", ref).
		Because("%s", registryText(errors.New(text))).WithHint("deploy again, or upgrade Docker Engine to 29.9 or later")
}

// fetchLayers has BuildKit export the layers of ref as the image name, for which it downloads the missing ones.
func (e *engine) fetchLayers(ctx context.Context, ref, name string, login Login) error {
	definition, err := imageDefinition(ref)
	if err != nil {
		return err
	}
	a := e.negotiated.Load()
	conn, err := a.connectBuildKit()
	if err != nil {
		return err
	}
	defer conn.Close()
	sessionID, end, err := a.openSession(ctx, &loginProvider{login: login})
	if err != nil {
		return err
	}
	defer end()
	_, err = control.NewControlClient(conn).Solve(ctx, &control.SolveRequest{
		Ref: identity.NewID(), Session: sessionID, Definition: definition, Cache: &control.CacheOptions{},
		Internal:  true, // a record in the build history would keep the layers
		Exporters: []*control.Exporter{{Type: "moby", Attrs: map[string]string{"name": name}}},
	})
	return err
}

// imageDefinition returns a build whose result is the image ref. It ignores the cache, which may have the same content
// under other blobs.
func imageDefinition(ref string) (*pb.Definition, error) {
	image, err := (&pb.Op{Op: &pb.Op_Source{Source: &pb.SourceOp{Identifier: "docker-image://" + ref}}}).MarshalVT()
	if err != nil {
		return nil, err
	}
	id := digest.FromBytes(image).String()
	result, err := (&pb.Op{Inputs: []*pb.Input{{Digest: id}}}).MarshalVT()
	return &pb.Definition{Def: [][]byte{image, result}, Metadata: map[string]*pb.OpMetadata{id: {IgnoreCache: true}}}, err
}

// loginProvider offers a login to BuildKit.
type loginProvider struct {
	auth.UnimplementedAuthServer
	login Login
}

func (p *loginProvider) Register(s *grpc.Server) { auth.RegisterAuthServer(s, p) }

// Credentials returns none for another host, such as a mirror.
func (p *loginProvider) Credentials(_ context.Context, req *auth.CredentialsRequest) (*auth.CredentialsResponse, error) {
	host := req.Host
	if host == "registry-1.docker.io" {
		host = string(cluster.DockerHub)
	}
	if host != p.login.Registry.Host() {
		return &auth.CredentialsResponse{}, nil
	}
	return &auth.CredentialsResponse{Username: p.login.Username, Secret: p.login.Password.Reveal()}, nil
}
