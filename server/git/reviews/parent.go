package reviews

import (
	"paas/api"
	"paas/cluster"
)

// parent is an app or a project with reviews.
type parent struct {
	cluster.Unit
	// Source is nil for an app that only has its own repository.
	Source  *cluster.Source
	Reviews *cluster.Reviews
	// app is nil for a project.
	app *cluster.App
}

// parentOf returns u as it is in st. Its Reviews are nil if they are off, or if u is gone.
func parentOf(st *cluster.State, u cluster.Unit) *parent {
	return &parent{Unit: u, Source: st.SourceOf(u), Reviews: st.ReviewsOf(u), app: st.LookupApp(u.App)}
}

// copies returns the review app or the environment of each review that has one, in the fields App and Project.
func (p *parent) copies(st *cluster.State) map[cluster.ReviewID]api.ReviewInfo {
	all := map[cluster.ReviewID]api.ReviewInfo{}
	if p.app != nil {
		for _, child := range st.Children(p.App) {
			if child.IsReview() && !child.Destroying {
				all[child.Child.Review] = api.ReviewInfo{App: child.Name}
			}
		}
		return all
	}
	for _, env := range st.Environments(p.Project) {
		if env.Review == nil {
			continue
		}
		info := api.ReviewInfo{Project: env.Name}
		for _, app := range st.MembersInOrder(env.Name) {
			if st.ServesWeb(app) && !st.PrivateChild(app) && (info.App == "" || app.Project.Service == "web") {
				info.App = app.Name
			}
		}
		all[env.Review.ID] = info
	}
	return all
}

// exists reports whether a review has an app or an environment.
func exists(r api.ReviewInfo) bool { return r.App != "" || r.Project != "" }

// kind returns "the app" or "the project".
func (p *parent) kind() string {
	if p.Project != "" {
		return "the project"
	}
	return "the app"
}
