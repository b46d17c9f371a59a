package builder

import (
	"context"
	"path"
	"strings"
	"time"

	"paas/builder/registry"
	"paas/builder/site"
	"paas/cluster"
)

const (
	// assetTime is how long further builds keep an asset after the first build without it.
	assetTime = 24 * time.Hour
	// MaxAssetBytes limits the old assets in an image.
	MaxAssetBytes = 100 << 20
)

// KeepAssets adds the files in dir that only previous has to an image, for pages that were loaded before the deployment.
// An empty dir means the hashed assets of a static site. It needs no engine, so it works for every build method and node.
func (b *Builder) KeepAssets(ctx context.Context, image, previous cluster.Image, dir string) (registry.KeptAssets, error) {
	assets := registry.Assets{Dir: dir, Match: mayOutliveBuild, Now: time.Now(), MaxAge: assetTime, MaxBytes: MaxAssetBytes}
	if dir == "" {
		assets.Dir, assets.Match, assets.SkipBase = site.Folder, site.IsHashedAsset, true
	}
	if err := b.Ensure(ctx, previous); err != nil {
		return registry.KeptAssets{}, err
	}
	end, err := b.registry.BeginPush(ctx)
	if err != nil {
		return registry.KeptAssets{}, err
	}
	defer end()
	kept, err := b.registry.KeepAssets(ctx, image, previous, assets)
	if err == nil {
		b.registry.Touch(kept.Image)
	}
	return kept, err
}

// assetRE matches the kinds of files that pages load. A server may run a file of any other kind, and a user who deletes a
// document expects it to be gone.
var assetRE = cluster.Pattern(`\.(?:m?js|css|map|json|wasm|woff2?|[ot]tf|eot|svg|png|jpe?g|gif|webp|avif|ico|mp[34]|webm|ogg|wav)$`)

// mayOutliveBuild also excludes hidden files and manifests. Sprockets, for example, would pick any of two manifests.
func mayOutliveBuild(name string) bool {
	name = strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(name), ".gz"), ".br")
	manifest := path.Ext(name) == ".json" && strings.Contains(path.Base(name), "manifest")
	return assetRE().MatchString(name) && !strings.Contains("/"+name, "/.") && !manifest
}
