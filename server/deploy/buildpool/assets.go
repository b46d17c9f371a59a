package buildpool

import (
	"cmp"
	"context"
	"fmt"

	"paas/builder"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
)

// keepAssets adds the assets of the app's current release to the images of a result. A failure is only a warning, because the
// new release works without them.
func (p *Pool) keepAssets(ctx context.Context, job Job, result *builder.Result) {
	st, req := p.Store.State(), job.Request
	current, err := st.Release(job.App.Name, cmp.Or(st.LookupApp(job.App.Name), job.App).Current)
	dir := cmp.Or(cmp.Or(req.Service, &builder.Service{}).Assets, result.Rollout.Assets)
	if err != nil || dir == cluster.NoAssets || dir == "" && !(current.Static() && (&cluster.Release{Processes: result.Processes}).Static()) {
		return
	}
	keep := func(image *cluster.Image) {
		previous, _ := current.ImageFor(image.Arch) // after a promotion, it is in the repository of another app
		if previous.Repository == "" || previous.Digest == image.Digest {
			return
		}
		kept, err := p.config.Images.KeepAssets(ctx, *image, previous, dir)
		if err != nil {
			p.Log.Warn("failed to keep the assets of a release", "app", string(job.App.Name), "err", err)
			req.Warn(cluster.Details("", "paas help deploying").After("the assets of %s were not kept: %s", current.Version, control.ErrorLine(err)))
			return
		}
		if kept.Omitted > 0 {
			req.Warn(cluster.Fix{Text: fmt.Sprintf("%s of %s did not fit into the limit of %s", format.Count(kept.Omitted, "asset"), current.Version,
				format.Bytes(builder.MaxAssetBytes))})
		}
		if kept.Files > 0 {
			req.Step("Keeping " + format.Count(kept.Files, "asset") + " of earlier builds")
			*image = kept.Image
			job.Built(kept.Image)
		}
	}
	keep(&result.Image)
	for i := range result.Variants {
		keep(&result.Variants[i])
	}
}
