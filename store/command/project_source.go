package command

import (
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// setInProject stores the source of a project. With other files, its last commit is applied again.
func (c SetSource) setInProject(d *cluster.Draft, s cluster.Source) error {
	p, _ := d.State().Project(c.Project)
	var next cluster.ProjectSource
	if p.Source != nil && p.Source.ID == s.ID {
		next = *p.Source
	}
	next.Source = s
	if c.Branch != "" {
		next.Branch = c.Branch
	}
	if c.Files != nil && !slices.Equal(*c.Files, next.Files) {
		next.Files, next.Last, next.Approval = append([]string(nil), *c.Files...), nil, nil
	}
	if next.Last != nil && next.Last.State == cluster.CommitFailed { // the user may have fixed the cause
		next.Last = nil
	}
	p.Source = &next
	keepProject(d, p)
	return cluster.ValidateComposeFiles(next.Files)
}

// AppliedCommit is what the leader has learned from the plan of a project's commit.
type AppliedCommit struct {
	// Revision is that of the shared variables with which the files were read, and Uses names those that they look up.
	Revision uint64
	Uses     []string `cbor:",omitempty"`
	// Approval is set if the commit is held.
	Approval *cluster.Approval `cbor:",omitempty"`
	// Services has the services that match the files, also if the commit is held or has failed.
	Services map[string]cluster.AppliedService `cbor:",omitempty"`
}

// recordInProject completes the record of a project's commit. An approval ends with its commit.
func (c RecordSource) recordInProject(d *cluster.Draft) {
	p, _ := d.State().Project(c.Project)
	p.Source = new(*p.Source)
	s := p.Source
	if s.Approval != nil && (s.Approval.Commit != c.Last.Commit || c.Last.State.Ended()) {
		s.Approval = nil
	}
	if a := c.Applied; a != nil {
		s.Uses = a.Uses
		if a.Approval != nil {
			s.Approval = a.Approval
		}
		if len(a.Services) > 0 {
			s.Services = cluster.CloneConfig(s.Services)
			members := d.State().Members(c.Project)
			maps.DeleteFunc(s.Services, func(name string, _ cluster.AppliedService) bool { return members[name] == nil })
			maps.Copy(s.Services, a.Services)
		}
		changed := func(key string) bool { v, set := p.Config[key]; return !set || v.Shared > a.Revision }
		if c.Last.State.Ended() && a.Revision != p.Revision && slices.ContainsFunc(a.Uses, changed) {
			s.Last = applyAgain(c.By, c.Last.Commit)
		}
	}
	d.PutProject(p)
}

// ApproveCommit lets the leader apply the held commit of a project, with the rights of Token. It is refused unless ID is
// that of the project's cluster.Approval.
type ApproveCommit struct {
	By
	Project cluster.ProjectName
	ID      string
	Token   cluster.TokenID
}

func (c ApproveCommit) authorize(p permission) error {
	if _, own := p.caller.Credential(); own != c.Token {
		return errPlatformOnly()
	}
	return p.needProject(cluster.RoleDeveloper, c.Project)
}

func (c ApproveCommit) apply(d *cluster.Draft) (Outcome, error) {
	p, err := d.State().FindProject(c.Project)
	if err != nil {
		return Outcome{}, err
	}
	if err := CheckApproval(p, c.ID); err != nil {
		return Outcome{}, err
	}
	if _, err := d.State().Token(c.Token); err != nil {
		return Outcome{}, err
	}
	p.Source = new(*p.Source)
	s := p.Source
	s.Approval = new(*s.Approval)
	s.Approval.Token = c.Token
	s.Last = &cluster.SourceCommit{Commit: s.Approval.Commit, State: cluster.CommitWaiting, Reason: "approved by " + c.Actor, At: c.At}
	d.PutProject(p)
	c.record(d, cluster.Event{Action: "source.approved", Target: string(c.Project)},
		s.Approval.Commit, c.Project, strings.Join(s.Approval.Reasons, "; "))
	return Outcome{}, nil
}

// CheckApproval returns an error unless a commit of p waits for the approval with an ID.
func CheckApproval(p cluster.Project, id string) error {
	refused := cluster.Conflict("plan_stale", "nothing was approved")
	switch s := p.Source; {
	case s == nil && p.Repository != nil:
		return refused.Because("project %s has no Git source, and a push is approved by repeating it", p.Name).
			WithHint("use the ID that the refused push has printed: git push -o approve=ID paas main")
	case s == nil || s.Approval == nil || s.Last == nil || s.Last.State != cluster.CommitHeld:
		return refused.Because("no commit of project %s waits for approval", p.Name).WithDetails("", "paas source -p %s", p.Name)
	case s.Approval.ID != id:
		return refused.Because("the waiting plan is now %s, not %.20q", s.Approval.ID, id).
			WithFix("review the new plan", "paas projects approve %s", p.Name)
	}
	return nil
}
