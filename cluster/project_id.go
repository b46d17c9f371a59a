package cluster

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"
)

// ProjectID identifies a project. A later project with the same name has another.
type ProjectID string

// FormerConfig holds the shared variables of a destroyed project, because one of them may be the key to the data that it
// has left. A later project of that name gets them only on request.
type FormerConfig struct {
	Project ProjectID         `json:"project"`
	Config  map[string]Secret `json:"config"`
}

// SetConfigAside moves the shared variables of a project that is destroyed to FormerConfigs, and gives up its ID.
func (p *Project) SetConfigAside() {
	if len(p.Config) > 0 {
		p.FormerConfigs = append(slices.Clone(p.FormerConfigs), FormerConfig{p.ID, p.Config})
	}
	p.ID, p.Config, p.Revision = "", nil, 0
}

// AssignProjectIDs gives an ID to each project that was written since the state before and has none. It does nothing below
// LevelOrigins. The log index alone would repeat after a restore.
func (d *Draft) AssignProjectIDs(before *State, at time.Time) {
	if !d.s.Supports(LevelOrigins) || d.s.projects == before.projects {
		return
	}
	for _, found := range d.State().Since(before).Projects() {
		if found != nil && found.ID == "" {
			p := *found
			p.ID = ProjectID(fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%s %s %d %d", d.s.settings.ID, p.Name, d.s.index, at.UnixNano()))))
			d.PutProject(p)
		}
	}
}
