package builder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"paas/builder/layerstore"
	"paas/builder/registry"
	"paas/builder/source"
	"paas/cluster"
)

// export moves an image from the engine to the registry, where it gets the same tag. It reads the engine's files if it
// can, and otherwise has the engine push it. The caller must have called BeginPush.
func (b *Builder) export(ctx context.Context, image cluster.Image, tag string) error {
	ref := b.Endpoint().Address + "/" + image.Repository + ":" + tag
	err := b.exportFiles(ctx, ref, image, tag)
	if err == nil || ctx.Err() != nil || source.OutOfSpace(err) {
		return err
	}
	if !errors.Is(err, errNoImageFiles) {
		b.logger.Warn("cannot store the image from Docker's files, pushing it instead", "image", ref, "err", err)
	}
	return b.engine.push(ctx, ref, image.Arch, b.Endpoint())
}

func (b *Builder) exportFiles(ctx context.Context, ref string, image cluster.Image, tag string) error {
	config, layers, err := b.openImage(ctx, ref)
	if err != nil {
		return err
	}
	if image.Digest, err = b.registry.AddShared(ctx, image.Repository, config, layers); err != nil {
		return err
	}
	// Replicas name the image by its digest. The engine learns that from this pull, which reads only the manifest.
	from := b.Endpoint()
	login := Login{Registry: cluster.Registry(from.Address), Username: from.Username, Password: from.Password}
	silent := newOutput(nil, 0, strings.NewReplacer())
	if err := b.engine.pull(ctx, from.Address+"/"+image.Repository+"@"+image.Digest, "", login, silent); err != nil {
		return err
	}
	return b.registry.Tag(image, tag)
}

// errNoImageFiles is normal with another image store, an engine in a virtual machine, or paas running without root.
var errNoImageFiles = errors.New("the engine's image files are not accessible")

// openImage finds the configuration and the layers of an image in the engine's files.
func (b *Builder) openImage(ctx context.Context, ref string) (config []byte, layers []registry.SharedLayer, err error) {
	at, err := b.engine.locate(ctx, ref)
	if err != nil {
		return nil, nil, err
	}
	image, err := layerstore.Open(at.root, at.id)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil, errNoImageFiles
	}
	if err != nil {
		return nil, nil, err
	}
	// A crafted configuration must not name other layers to us than those that the engine has verified.
	if !slices.EqualFunc(image.Layers, at.diffIDs, func(l layerstore.Layer, id string) bool { return l.DiffID == id }) {
		return nil, nil, fmt.Errorf("the engine reports other layers for image %s", at.id)
	}
	for _, l := range image.Layers {
		write := func(to io.Writer) error { return l.WriteTar(ctx, to) }
		layers = append(layers, registry.SharedLayer{DiffID: l.DiffID, Blobs: l.Blobs(), Write: write})
	}
	return image.Config, layers, nil
}

// prepareBase stores the layers of a base image in the background, until stop is called. ref may be "".
func (b *Builder) prepareBase(ctx context.Context, ref string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if ref != "" {
		running.Go(func() {
			if _, layers, err := b.openImage(ctx, ref); err == nil {
				_ = b.registry.Prepare(ctx, layers) // export tries again, and reports the error
			}
		})
	}
	return func() { cancel(); running.Wait() }
}

// certainBase returns the image on which all stages of a Dockerfile build, or "" if there may be several. A wrong guess
// would store a compiler's image that no release needs.
func certainBase(dockerfile []byte, bases []string) string {
	if len(slices.Compact(slices.Clone(bases))) != 1 || strings.Contains(string(dockerfile), "scratch") {
		return ""
	}
	return bases[0]
}
