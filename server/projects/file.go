package projects

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/store/command"
)

// The limits of a stored file. Every server keeps it in memory.
const (
	maxFileBytes = 1 << 20
	maxNotes     = 40
	maxNoteBytes = 500
)

func filePurpose(name cluster.ProjectName) string { return "project/" + string(name) + "/file" }

func checkFile(f *api.ProjectFile) error {
	if text, _ := json.Marshal(f); len(text) > maxFileBytes { // strings always encode
		return cluster.Invalid("project", "the Compose file is too large to store").Because("the limit is %d KiB", maxFileBytes>>10).
			WithFix("save it, and apply it from its directory", "paas apply")
	}
	return nil
}

// storeFile records the file of a prepared project. An apply without one removes it, because it would be outdated.
func (p *pass) storeFile() error {
	project, _ := p.st.Project(p.project.Name)
	f, stored := p.project.File, &command.StoredFile{}
	if !p.st.Supports(cluster.LevelEnvironments) || f == nil && project.File.Box == nil || len(p.services) == 0 {
		return nil
	}
	if f != nil {
		text, err := json.Marshal(f)
		if old, _ := p.Sealer.Open(project.File, filePurpose(project.Name)); err != nil || bytes.Equal(old, text) {
			return err
		}
		if stored.Content, err = p.Sealer.Seal(text, filePurpose(project.Name)); err != nil {
			return err
		}
		stored.Template = format.Excerpt(control.PlainLine(f.Template), maxNoteBytes)
		for _, note := range f.Notes[:min(len(f.Notes), maxNotes)] {
			stored.Notes = append(stored.Notes, format.Excerpt(control.PlainLine(note), maxNoteBytes))
		}
	}
	return p.do(command.UpdateProject{By: p.by, Name: project.Name, File: stored})
}

func (r records) ProjectFile(ctx context.Context, name cluster.ProjectName) (*api.ProjectFile, error) {
	_, p, err := r.FindProject(ctx, name, cluster.RoleDeveloper)
	if err == nil {
		err = rest.ActorFrom(ctx).NeedSecrets(p)
	}
	if err != nil {
		return nil, err
	}
	if p.File.Box == nil {
		return nil, cluster.NotFound("compose", "project %s has no stored file", name).Because("it was not pasted or installed from a template").
			WithFix("describe it as a Compose file", "paas export -p %s", name)
	}
	text, err := r.Sealer.Open(p.File, filePurpose(name))
	if err != nil {
		return nil, err
	}
	f := &api.ProjectFile{}
	if err := json.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("decode the file of project %s: %w", name, err)
	}
	return f, r.RecordReveal(ctx, name, "the Compose file")
}
