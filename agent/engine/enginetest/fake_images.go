package enginetest

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"paas/agent/engine"
)

func (f *Fake) Has(_ context.Context, ref engine.ImageRef) (bool, error) {
	if err := f.lock(); err != nil {
		return false, err
	}
	defer f.Mu.Unlock()
	return f.Images[ref.String()], nil
}

func (f *Fake) Fetch(_ context.Context, ref engine.ImageRef, progress func()) error {
	if err := f.lock(); err != nil {
		return err
	}
	defer f.Mu.Unlock()
	err, ok := f.Registry[ref.String()]
	if !ok {
		return fmt.Errorf("%w: %s", engine.ErrNoImage, ref)
	}
	f.Images[ref.String()] = err == nil
	progress()
	return err
}

// Config has a cache, as the Docker runtime has.
func (f *Fake) Config(ctx context.Context, ref engine.ImageRef) (engine.ImageConfig, error) {
	if _, cached := f.inspected.Load(ref.String()); !cached {
		if has, err := f.Has(ctx, ref); !has {
			return engine.ImageConfig{}, cmp.Or(err, engine.ErrNoImage)
		}
		f.inspected.Store(ref.String(), true)
	}
	return f.ImageConfig, nil
}

func (f *Fake) Names(context.Context) ([]string, error) {
	if err := f.lock(); err != nil {
		return nil, err
	}
	defer f.Mu.Unlock()
	var out []string
	for name, has := range f.Images {
		if has && strings.Contains(name, "@") {
			out = append(out, name)
		}
	}
	return out, nil
}

func (f *Fake) Drop(_ context.Context, name string) (bool, error) {
	if err := f.lock(); err != nil {
		return false, err
	}
	defer f.Mu.Unlock()
	for _, c := range f.containers {
		if c.Image == name {
			return false, nil
		}
	}
	delete(f.Images, name)
	return true, nil
}
