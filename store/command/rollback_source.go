package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"paas/cluster"
)

// revertedAfter returns App.Reverted once the release now has replaced was.
func revertedAfter(s *cluster.State, app *cluster.App, was, now *cluster.Release) *cluster.RevertedCommit {
	p := s.ProjectOf(app)
	if now.RollbackOf == 0 || app.Project == nil || p == nil || p.Source == nil {
		return app.Reverted
	}
	last, commit := cmp.Or(p.Source.Last, &cluster.SourceCommit{}), p.Source.Services[app.Project.Service].Commit
	switch last.State {
	case cluster.CommitDeployed, cluster.CommitFailed, cluster.CommitHeld:
		commit = last.Commit
	case cluster.CommitDeploying: // a commit that has not reached the service yet is still the next one
		if !was.CreatedAt.Before(last.At) {
			commit = last.Commit
		}
	}
	switch r := app.Reverted; {
	case !p.Source.Reverts(app, commit):
		if commit != "" && differInFile(s, app, was, now) {
			return &cluster.RevertedCommit{Commit: commit, From: was.Version, By: now.Version}
		}
	case r.From <= now.RollbackOf && now.RollbackOf < r.By: // it undoes the rollback
		return nil
	}
	return app.Reverted
}

// differInFile reports whether two releases of a service differ in something that its Compose file sets.
func differInFile(s *cluster.State, app *cluster.App, a, b *cluster.Release) bool {
	keys := slices.Concat(s.FileKeys(app), cmp.Or(a.Declaration, &cluster.Declaration{}).Keys)
	return a.Declaration != nil && a.Image.Digest != b.Image.Digest || !bytes.Equal(fileSettings(a), fileSettings(b)) ||
		slices.ContainsFunc(keys, func(key string) bool { return !bytes.Equal(a.Config[key].Box, b.Config[key].Box) })
}

// fileSettings encodes the declaration and the mounted files of a release. The encoding omits empty fields, so the result
// is the same after a snapshot has turned them into nil.
func fileSettings(r *cluster.Release) []byte {
	text, _ := json.Marshal(struct { // the API sends both
		Declaration *cluster.Declaration
		Files       []cluster.ReleaseFile `json:",omitempty"`
	}{r.Declaration, r.Files})
	for _, f := range r.Files {
		text = append(text, f.Content.Box...)
	}
	return text
}
