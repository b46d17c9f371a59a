//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// review gives an app the review app of a new branch, in place of any other. It gets a copy of the data if n is odd.
func (m *model) review(app cluster.AppName, n int) error {
	branch := fmt.Sprint("b", m.next())
	if err := m.prepare(func() error {
		_ = m.client().RemoveReviews(m.ctx(), app) // they may be off
		return cmp.Or(m.settle(), m.leader().AddBranch(app, branch))
	}); err != nil {
		return err
	}
	if _, err := m.client().SetReviews(m.ctx(), app, cluster.ReviewSettings{CopyData: n%2 == 1}); err != nil {
		return err
	}
	if err := m.wantOperator(m.label(app)); err != nil && n%2 == 1 {
		return err
	}
	c := m.leader().Client
	if _, err := c.DeployReview(m.ctx(), app, api.ReviewRef{ID: cluster.ReviewID("branch:" + branch)}); err != nil {
		return err
	}
	child, err := m.awaitReview(func() (*api.ReviewList, error) { return c.Reviews(m.ctx(), app) })
	if err != nil {
		return err
	}
	return m.wantBuildSettings(child, m.buildSettings(app))
}

func (m *model) awaitReview(read func() (*api.ReviewList, error)) (cluster.AppName, error) {
	defer m.checkpoint()
	for range 600 {
		servertest.PassTime(time.Second)
		switch list, err := read(); {
		case err != nil:
			return "", err
		case list.Reviews[0].State == api.ReviewLive:
			return list.Reviews[0].App, nil
		case list.Reviews[0].State == api.ReviewFailed:
			return "", cluster.Conflict("reviews", "%s", list.Reviews[0].Reason)
		}
	}
	return "", errors.New("the review is not deployed")
}

func (m *model) endReviews(app cluster.AppName, _ int) error {
	if m.state().LookupApp(app).Reviews == nil {
		if err := m.prepare(func() error { return servertest.ErrorOf(m.client().SetReviews(m.ctx(), app, cluster.ReviewSettings{})) }); err != nil {
			return err
		}
	}
	return m.client().RemoveReviews(m.ctx(), app)
}

// reviewProject deploys the environment of a branch with an edited file, and ends it again. The branch may rename web.
func (m *model) reviewProject(_ cluster.AppName, n int) error {
	name, branch := m.step.place.root(), fmt.Sprint("b", m.next())
	p := m.project(name)
	if p.repository == nil {
		if err := m.prepare(func() error { return m.push(name, p.file, 0) }); err != nil && !isRefusal(err) {
			return err
		}
	}
	f := p.file.edited(m.step)
	if web := m.state().Members(name)["web"]; n%3 > 0 && web != nil && m.state().ServesWeb(web) { // else it would be a new public service
		f = f.with("renamed")
	}
	p.repository.Commit(branch, m.render(name+"-review", f))
	if _, err := m.client().SetProjectReviews(m.ctx(), name, cluster.ReviewSettings{}); err != nil {
		return err
	}
	c := m.leader().Client
	_, err := c.DeployProjectReview(m.ctx(), name, api.ReviewRef{ID: cluster.ReviewID("branch:" + branch)})
	if err == nil {
		_, err = m.awaitReview(func() (*api.ReviewList, error) { return c.ProjectReviews(m.ctx(), name) })
	}
	return cmp.Or(m.prepare(func() error { return cmp.Or(c.RemoveProjectReviews(m.ctx(), name), m.settle()) }), err)
}
