package releaseplan

import (
	"cmp"

	"paas/builder/schema"
	"paas/cluster"
)

// Detection returns the version of the detection for an app's next build. An app keeps that of its current release, so that an
// upgrade of paas does not change how it is built, and a review app has its parent's.
func Detection(st *cluster.State, app *cluster.App) int {
	current, _ := st.Release(app.Name, app.Current) // nil before the first
	if app.Child != nil {
		current = st.ParentRelease(app)
	}
	switch {
	case !st.Supports(cluster.LevelOrigins): // no release could record it
		return 0
	case current == nil:
		return schema.LatestDetection
	}
	return cmp.Or(current.Origin, &cluster.Origin{}).Detection
}
