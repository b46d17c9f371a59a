package engine

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func localImage(n int) ImageRef {
	return ImageRef{Image: cluster.Image{Digest: fmt.Sprintf("sha256:%064d", n)}}
}

func TestConfigIsCachedUntilTheImageIsMissing(t *testing.T) {
	var inspections atomic.Int32
	var removed atomic.Bool
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		if !strings.Contains(r.URL.Path, "/images/") {
			return
		}
		inspections.Add(1)
		if removed.Load() {
			http.Error(w, "No such image", http.StatusNotFound)
			return
		}
		_, _ = fmt.Fprint(w, `{"Config": {"User": "app"}}`)
	}))
	defer engine.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+engine.Listener.Addr().String())
	d, err := NewDocker("c1")
	if err != nil {
		t.Fatal(err)
	}
	ref := localImage(1)
	if has, err := d.Has(t.Context(), ref); !has || err != nil {
		t.Fatalf("Has = %v, %v", has, err)
	}
	if config, err := d.Config(t.Context(), ref); config.User != "app" || err != nil || inspections.Load() != 1 {
		t.Errorf("Config = %+v, %v after %d inspections, want 1", config, err, inspections.Load())
	}
	removed.Store(true)
	if has, err := d.Has(t.Context(), ref); has || err != nil {
		t.Errorf("Has of a removed image = %v, %v", has, err)
	}
	if _, err := d.Config(t.Context(), ref); !errors.Is(err, ErrNoImage) {
		t.Errorf("Config of a removed image: %v", err)
	}
}

// slowInspection takes a second, and counts its calls.
func slowInspection(calls *atomic.Int32) func(context.Context, ImageRef) (ImageConfig, error) {
	return func(ctx context.Context, _ ImageRef) (ImageConfig, error) {
		calls.Add(1)
		select {
		case <-time.After(time.Second):
			return ImageConfig{User: "app"}, nil
		case <-ctx.Done():
			return ImageConfig{}, ctx.Err()
		}
	}
}

func TestConcurrentInspections(t *testing.T) {
	const short, long = time.Second / 2, time.Minute
	for name, c := range map[string]struct {
		timeouts  []time.Duration
		wantCalls int32
	}{
		"share one call":             {[]time.Duration{long, long, long}, 1},
		"the first caller times out": {[]time.Duration{short, long}, 2},
		"a later caller times out":   {[]time.Duration{long, short}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var cache imageCache
				var calls atomic.Int32
				var callers sync.WaitGroup
				for i, timeout := range c.timeouts {
					callers.Go(func() {
						ctx, cancel := context.WithTimeout(t.Context(), timeout)
						defer cancel()
						start := time.Now()
						config, err := cache.load(ctx, localImage(1), slowInspection(&calls))
						if ok := err == nil && config.User == "app"; ok != (timeout == long) || time.Since(start) > timeout {
							t.Errorf("caller %d got %+v, %v after %v", i, config, err, time.Since(start))
						}
					})
					synctest.Wait()
				}
				callers.Wait()
				if calls.Load() != c.wantCalls {
					t.Errorf("%d inspections, want %d", calls.Load(), c.wantCalls)
				}
			})
		})
	}
}

func TestHungInspectionDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cache imageCache
		go func() {
			_, _ = cache.load(t.Context(), localImage(1), func(ctx context.Context, _ ImageRef) (ImageConfig, error) {
				<-ctx.Done()
				return ImageConfig{}, ctx.Err()
			})
		}()
		synctest.Wait()
		for _, want := range []time.Duration{maxSharedWait + time.Second, time.Second} {
			start := time.Now()
			_, err := cache.load(t.Context(), localImage(1), slowInspection(new(atomic.Int32)))
			if err != nil || time.Since(start) != want {
				t.Errorf("got %v after %v, want success after %v", err, time.Since(start), want)
			}
		}
	})
}

func TestImageCacheIsBounded(t *testing.T) {
	var cache imageCache
	for n := range 3 * maxCachedImages {
		cache.record(localImage(n), ImageConfig{}, nil)
		if _, ok := cache.get(localImage(n)); !ok || len(cache.configs) > maxCachedImages {
			t.Fatalf("image %d: cached %v, among %d", n, ok, len(cache.configs))
		}
	}
}
