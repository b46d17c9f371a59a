package children

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

const (
	// removalTime limits the wait for a replaced review app to free its name.
	removalTime = 45 * time.Second
	// siblingTime limits the wait for the review app of a linked app.
	siblingTime = 15 * time.Second
)

// ReviewApp returns the app for a review's newest commit, ready to be deployed. It creates the app and its databases
// if they are missing, and derives its variables and links from the parent's current ones.
func (m *Manager) ReviewApp(ctx context.Context, parent cluster.AppName, review cluster.Review) (*cluster.App, error) {
	app, err := m.ensureReviewApp(ctx, parent, review)
	if err != nil {
		return nil, err
	}
	st, from, err := m.FindApp(ctx, parent)
	if err != nil {
		return nil, err
	}
	s := setup{config: m.reviewVariables(st, app, review), inherited: datarefs.Values{}}
	if app.Child.Trusted && from.Reviews != nil {
		if err := m.inherit(ctx, &s, from, review.ID); err != nil {
			return nil, err
		}
	}
	wanted, err := m.placeReviewDatabases(ctx, app, s.inherited)
	if err != nil {
		return nil, err
	}
	if err := m.addDatabases(ctx, &s, app, wanted); err != nil {
		return nil, err
	}
	if app, err = m.configure(ctx, app, s); err != nil {
		return nil, err
	}
	return app, m.destroyUnlinked(ctx, app)
}

// placeReviewDatabases returns the databases that a review app needs, and checks that the missing ones fit.
func (m *Manager) placeReviewDatabases(ctx context.Context, app *cluster.App, inherited datarefs.Values) ([]*database, error) {
	st := m.Store.State()
	parent, err := st.App(app.Child.Parent)
	if err != nil {
		return nil, err
	}
	var missing []*database
	all := linkedDatabases(st, parent, inherited)
	for _, d := range all {
		if app.Child.Trusted && parent.Reviews != nil && parent.Reviews.CopyData {
			d.Data = tempcopy.BackupOrEmpty
		}
		if d.existing(st, app) == "" {
			missing = append(missing, d)
		}
	}
	return all, m.place(ctx, "the review app", missing)
}

// reviewVariables returns the variables that describe a review app. They are part of its config, so builds get them too.
func (m *Manager) reviewVariables(st *cluster.State, app *cluster.App, review cluster.Review) map[string]cluster.Redacted {
	url := m.WebPorts().URL(st.Settings().Host(app.Name))
	if st.PrivateChild(app) {
		url = "http://" + string(app.Name.PrivateHost())
	}
	all := map[string]cluster.Redacted{"REVIEW_APP_URL": cluster.Redacted(url)}
	branch, ok := review.ID.Branch()
	if !ok {
		branch, all["REVIEW_APP_PULL_REQUEST"] = review.Head.Branch, cluster.Redacted(review.ID)
	}
	all["REVIEW_APP_BRANCH"] = cluster.Redacted(branch)
	return all
}

// ensureReviewApp returns the review's app. It replaces an app of another trust, so that untrusted code never meets
// the parent's secrets or data, nor leaves anything for trusted code.
func (m *Manager) ensureReviewApp(ctx context.Context, parent cluster.AppName, review cluster.Review) (*cluster.App, error) {
	app := m.Store.State().ReviewApp(parent, review.ID)
	if app != nil && app.Child.Trusted == review.Inherits() {
		return app, nil
	}
	if app != nil {
		if _, err := m.Store.Propose(ctx, command.DestroyApp{By: m.By(ctx), Name: app.Name}); err != nil {
			return nil, err
		}
	}
	m.await(ctx, removalTime, func(st *cluster.State) bool {
		return !slices.ContainsFunc(st.Children(parent), func(a *cluster.App) bool { return a.Child.Review == review.ID })
	})
	suffix := "pr-" + string(review.ID)
	if branch, ok := review.ID.Branch(); ok {
		suffix = "br-" + branch
	}
	child := cluster.Child{Parent: parent, Review: review.ID, Trusted: review.Inherits()}
	if _, err := m.placeReviewDatabases(ctx, &cluster.App{Child: &child}, nil); err != nil {
		return nil, err
	}
	return m.copies.CreateApp(ctx, suffix, child)
}

// await waits until done returns true, or at most for limit.
func (m *Manager) await(ctx context.Context, limit time.Duration, done func(*cluster.State) bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_ = m.Until(ctx, func(st *cluster.State) (bool, error) { return done(st), nil }) // callers go on either way
}

// inherit adds the parent's inherited variables to s, and its links to other apps. A link leads to the linked app's
// review app for the same review if there is one, and to the linked app itself if its variable is inherited.
func (m *Manager) inherit(ctx context.Context, s *setup, parent *cluster.App, id cluster.ReviewID) error {
	refs, err := datarefs.NewResolver(m.Plane, m.Store.State(), parent)
	if err != nil {
		return err
	}
	config, err := refs.Read(parent.Config)
	if err != nil {
		return err
	}
	inherit, err := m.inheritedKeys(parent, config)
	if err != nil {
		return err
	}
	for _, l := range parent.Links {
		to, err := m.Store.State().App(l.To)
		if err != nil || to.Service != nil { // a link may have been added after its variable was inherited
			inherit = slices.DeleteFunc(inherit, func(key string) bool { return slices.Contains(parent.VariablesOf(l), key) })
			continue
		}
		if sibling := m.sibling(ctx, parent, to, id); sibling != nil {
			l.To = sibling.Name
		} else if !slices.Contains(inherit, l.Variable) {
			continue
		}
		s.Links = append(s.Links, l)
		if l.Variable != "" {
			s.config[l.Variable] = cluster.Redacted("http://" + l.Host)
		}
	}
	for _, key := range inherit {
		if value, set := config[key]; set {
			s.inherited[key], s.Inherited = value, append(s.Inherited, key)
		}
	}
	return nil
}

// sibling returns the trusted review app that another app of the same repository has for a review, or nil. The two
// are created at the same time, so it waits briefly for one that is due.
func (m *Manager) sibling(ctx context.Context, parent, other *cluster.App, id cluster.ReviewID) (found *cluster.App) {
	if other.Reviews == nil || other.Source == nil || parent.Source == nil || other.Source.URL != parent.Source.URL {
		return nil
	}
	_, branch := id.Branch()
	m.await(ctx, siblingTime, func(st *cluster.State) bool {
		now, err := st.App(other.Name)
		if found = st.ReviewApp(other.Name, id); found != nil || err != nil {
			return true
		}
		r := now.Reviews.Find(id)
		return r == nil && branch || r != nil && !r.Outdated()
	})
	if found == nil || !found.Child.Trusted {
		return nil
	}
	return found
}
