package projects

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// update is the difference between a service and its current release.
type update struct {
	releaseplan.Overrides
	// build has the options of a build, or is nil.
	build *builder.Service
	// newImage is set if an image must be pulled or built, and changed if anything else differs.
	newImage, changed bool
	// release has the update with the current image.
	release command.CreateRelease
}

// placeholder stands in a plan for an image that does not exist yet.
func placeholder() cluster.Image {
	return cluster.Image{Repository: "planned", Digest: "sha256:" + strings.Repeat("0", 64)}
}

// planRelease plans all that ApplyService does.
func (p *pass) planRelease(s *service) error {
	if s.Database != nil {
		return p.finish(s)
	}
	current := p.current(s)
	u, err := p.compare(s)
	if err != nil {
		return err
	}
	if u.newImage || u.changed {
		s.plan.Pending, s.plan.NeedsSource = true, s.plan.NeedsSource || u.newImage && s.uploads()
		s.plan.NewRelease = true
		before, c := p.st, p.commandFor(s, u)
		if err := p.planGate(s, c); err != nil {
			return err
		}
		if err := p.do(c); err != nil {
			return err
		}
		p.serve(s)
		for _, w := range releaseplan.TrafficWarnings(p.st, p.app(s)) {
			p.noteWithFix(s, "x-paas.traffic", cluster.Details("", "%s", w.Command), "%s", w.Text)
		}
		if current != nil && !s.isJob() {
			p.recordRestart(s, before)
		}
	}
	if p.runIsDue(s) {
		s.plan.Pending, s.plan.NewRelease = true, true
		s.record(add, "run", "once, until it exits")
	}
	if _, public := releaseplan.ProcessesOf(p.st, s.plan.App, p.app(s).Current)[cluster.ProcessWeb]; public {
		s.plan.URL = p.AppURL(p.st, s.plan.App)
		if _, was := cmp.Or(current, &cluster.Release{}).Processes[cluster.ProcessWeb]; !was {
			s.plan.Public = slices.Insert(s.plan.Public, 0, s.plan.URL)
		}
	}
	return p.finish(s)
}

// planGate records the rehearsal that precedes c.
func (p *pass) planGate(s *service, c command.Command) error {
	release, _ := c.(command.CreateRelease) // the zero value has no gate
	changes, warnings, err := releaseplan.DescribeGate(p.st, release)
	s.recordAll(changes)
	for _, w := range warnings {
		p.note(s, "", "", "%s", w)
	}
	return err
}

// commandFor returns the command that makes an update without a build.
func (p *pass) commandFor(s *service, u *update) command.Command {
	if !u.newImage && p.current(s) == nil && s.CopyOf == nil {
		return command.ChangeConfig{By: p.by, App: s.plan.App, Set: u.release.SetConfig, Unset: u.release.UnsetConfig}
	}
	c := u.release
	c.By, c.Description = p.by, s.description()
	if u.newImage {
		c.Image, c.Variants, c.PromotedFrom = placeholder(), nil, "" // a new image needs no role where the old one came from
		c.Prebuilt, c.SourceDigest = s.Image, u.SourceDigest
		if p.findImage != nil {
			c.Image = p.findImage(s, u)
		}
	}
	return c
}

// description returns the description of a release, from the subjects of its changes.
func (s *service) description() string {
	words := map[string]string{"build": "code", "env": "variables", "process": "processes"}
	var subjects []string
	for _, c := range s.plan.Changes {
		if word := cmp.Or(words[c.Subject], c.Subject); !slices.Contains(subjects, word) {
			subjects = append(subjects, word)
		}
	}
	if subjects == nil {
		return "Apply the Compose file"
	}
	return fmt.Sprintf("Apply changes to %.170s", strings.Join(subjects, ", "))
}

// compare finds the update of a service, and records its changes.
func (p *pass) compare(s *service) (*update, error) {
	u := &update{Overrides: releaseplan.Overrides{By: p.by, Declaration: s.Declaration}}
	if err := p.compareImage(s, u); err != nil {
		return nil, err
	}
	values, err := p.values(s)
	if err != nil {
		return nil, err
	}
	if err := p.updateConfig(s, values, u); err != nil {
		return nil, err
	}
	if s.Declaration != nil {
		if u.Files, err = p.wantedFiles(s, values); err != nil {
			return nil, err
		}
	}
	var mounts []api.PlanChange
	if p.followsRelease(s) {
		if u.Mounts, mounts, err = p.wantedMounts(s); err != nil {
			return nil, at("volumes", err)
		}
	}
	var warnings []string
	u.release, warnings = releaseplan.Redeclare(p.st, p.app(s), u.Overrides)
	if p.copies(s) {
		return u, p.copyRelease(s, u)
	}
	was, c := *cmp.Or(p.current(s), &cluster.Release{}), u.release
	was.Config = p.app(s).Config
	next := &cluster.Release{Config: cluster.CloneConfig(was.Config), Files: c.Files, Processes: c.Processes,
		Rollout: c.Rollout, Declaration: c.Declaration}
	maps.Copy(next.Config, u.SetConfig)
	maps.DeleteFunc(next.Config, func(key string, _ cluster.Secret) bool { return slices.Contains(u.UnsetConfig, key) })
	changes := releaseplan.Compare(&was, next, mounts)
	if p.defersRestartPolicy(s, changes) && !u.newImage {
		changes = nil
	}
	if len(changes) == 0 && s.Declaration != nil && releaseplan.LacksFileRestrictions(p.st, p.app(s)) {
		changes = []api.PlanChange{{Op: change, Subject: "traffic", Text: "the file's restrictions apply again"}}
	}
	s.recordAll(changes)
	p.noteAddedHosts(s)
	for _, w := range warnings {
		p.note(s, "", "", "%s", w)
	}
	for _, w := range releaseplan.SeedWarnings(&was, s.mounts, changes) {
		p.note(s, "volumes", "", "%s", w)
	}
	u.changed = len(changes) > 0
	u.IfNewer = u.IfNewer && !u.changed
	return u, at("volumes", p.mountImageVolumes(s, u))
}

func (p *pass) compareImage(s *service, u *update) error {
	current := p.current(s)
	op, was := change, cmp.Or(current, &cluster.Release{})
	if current == nil {
		op = add
	}
	p.keepUpdate(s)
	build, digest, err := p.buildOptions(s)
	switch {
	case err != nil:
		return at("build.args", err)
	case s.CopyOf != nil:
		return nil
	case s.Archive != nil:
		return p.compareArchive(s, u)
	case s.Image != "" && was.Prebuilt != s.Image:
		if err := cluster.ValidateImageRef(s.Image); err != nil {
			return at("image", err)
		}
		s.record(op, "image", "%s", strings.TrimPrefix(was.Prebuilt+" → "+s.Image, " → "))
	case s.Build != nil && !p.builtFrom(was, digest, s.Build.FormerDigest):
		s.record(op, "build", "source %.12s", p.storedDigest(digest))
	case s.Build != nil && s.Declaration != nil && s.Declaration.Rollout.Assets == cluster.NoAssets &&
		was.Rollout.Assets != cluster.NoAssets:
		s.record(op, "build", "again, without the assets of earlier builds")
	case p.project.Pull && (s.Image != "" || s.Build != nil):
		u.IfNewer = true
		s.record(change, "image", "pull again, and release if it is newer")
	case s.Pull && s.Image != "":
		u.IfNewer = true
		s.record(change, "image", "pull again because of pull_policy, and release if it is newer")
	case current == nil && s.Declaration != nil:
		return cluster.Conflict("no_release", "the service has no image to keep").WithHint("give it image or build, and remove x-paas.code")
	case current == nil:
		p.noteWithFix(s, "x-paas.code", cluster.NewFix("deploy it", "paas deploy -a %s", s.plan.App), "the app has no code yet")
		return nil
	default:
		return nil
	}
	u.newImage, u.build, u.SourceDigest = true, build, p.storedDigest(digest)
	if slices.ContainsFunc(p.app(s).Rejections, func(r cluster.Rejection) bool { return r.Source == digest }) {
		u.SourceDigest = digest // an older version has stored it without the key
	}
	return nil
}

// updateConfig finds the variables to set, and those to remove because they have left the file.
func (p *pass) updateConfig(s *service, values map[string]cluster.Redacted, u *update) error {
	app := p.app(s)
	refs, err := datarefs.NewResolver(p.Plane, p.st, app)
	if err != nil {
		return err
	}
	have, err := refs.Read(app.Config)
	if err != nil {
		return err
	}
	want, err := p.wantedConfig(s, values, have)
	if err != nil {
		return err
	}
	want = refs.Convert(want)
	maps.Copy(want, refs.AlignUsers(want))
	owned := p.st.FileKeys(app)
	if s.Declaration != nil {
		u.Declaration = new(*s.Declaration)
		u.Declaration.OmitPort = p.omitsPort(s)
		u.Declaration.Keys, u.Declaration.Mounts = p.fileKeys(s, slices.Sorted(maps.Keys(want))), p.owned(s, nil).Mounts
	}
	keys := sorted(owned, slices.Collect(maps.Keys(want)))
	set, err := p.followers(s, refs, have, keys)
	if err != nil {
		return at("x-paas.links", err)
	}
	marked := map[string]cluster.Secret{}
	for _, key := range keys {
		old, had := have[key]
		had = had && app.Config[key].Shared == 0
		if value, wanted := want[key]; wanted && (!had || old.Text() != value.Text()) {
			set[key] = value
		} else if wanted && !slices.Equal(old.Parts(), value.Parts()) { // the same ciphertext causes no release of its own
			marked[key] = refs.Mark(app.Config[key], value)
		} else if had && !wanted && !app.Config[key].Overrides {
			u.UnsetConfig = append(u.UnsetConfig, key)
		}
	}
	if u.SetConfig, err = refs.Seal(set); err != nil {
		return err
	}
	maps.Copy(u.SetConfig, marked)
	return p.addShared(app, u)
}

// omitsPort decides cluster.Declaration.OmitPort. An app that has run with PORT may rely on it, and so may its clone.
func (p *pass) omitsPort(s *service) bool {
	if current := p.current(s); current != nil {
		return current.Declaration != nil && current.Declaration.OmitPort
	}
	if s.CopyOf != nil {
		return s.Declaration.OmitPort
	}
	return cluster.ComposeOwnPort.AppliesTo(p.member(s).Revision) && p.st.Supports(cluster.LevelOrigins)
}

// addShared adds the project's variables to an update: those that replace a removed value, and those that the app is yet to
// get. They would otherwise need a second release.
func (p *pass) addShared(app *cluster.App, u *update) (err error) {
	if u.SetConfig, u.UnsetConfig, err = p.FallBackToShared(p.st, app, u.SetConfig, u.UnsetConfig); err != nil {
		return err
	}
	project, _ := p.st.Project(p.project.Name)
	if app.Current == 0 || project.Due(app) && p.st.HaltedAt(project) == nil {
		config := cluster.CloneConfig(app.Config)
		maps.Copy(config, u.SetConfig)
		set, unset := project.SharedChanges(config)
		shared, err := p.Reseal(project.Name.Key(), app.Key(), project.Config, set)
		if err != nil {
			return err
		}
		maps.Copy(u.SetConfig, shared)
		u.UnsetConfig = append(u.UnsetConfig, unset...)
	}
	if len(u.SetConfig) == 0 {
		u.SetConfig = nil
	}
	return nil
}

// recordAll records changes. Variables and files come first, with one line per operation.
func (s *service) recordAll(changes []api.PlanChange) {
	grouped, names := []string{"env", "files"}, map[string][]string{}
	for _, c := range changes {
		names[c.Op+c.Subject] = append(names[c.Op+c.Subject], c.Text)
	}
	for _, subject := range grouped {
		for _, op := range []string{add, change, remove} {
			if all := names[op+subject]; len(all) > 0 {
				s.record(op, subject, "%s", strings.Join(all, ", "))
			}
		}
	}
	isGrouped := func(c api.PlanChange) bool { return slices.Contains(grouped, c.Subject) }
	s.plan.Changes = append(s.plan.Changes, slices.DeleteFunc(slices.Clone(changes), isGrouped)...)
}

// wantedConfig returns the variables of the file and of its links. A link's URL is set once, because users edit it.
func (p *pass) wantedConfig(s *service, values map[string]cluster.Redacted, have datarefs.Values) (datarefs.Values, error) {
	want := datarefs.Values{}
	var refusals []error
	for _, key := range slices.Sorted(maps.Keys(s.Env)) {
		old, had := have[key]
		value, err := s.expand(s.Env[key].Reveal(), values, old.Text(), had)
		if refs := cluster.References(s.Env[key].Reveal()); had && s.usesUnset(refs) && s.Env[key].Reveal() != cluster.Reference(refs[0]) &&
			old.Text().Reveal() != cluster.ExpandReferences(s.Env[key].Reveal(), values) {
			p.note(s, "environment."+key, "to update it, set its variables in .env, even to an empty value", "keeps its whole current value, because a variable in it is not set")
		}
		if err == nil {
			err = releaseplan.CheckConfig(api.ChangeConfig{Set: map[string]cluster.Redacted{key: value}})
		}
		want[key] = old
		if err == nil && (!had || !s.usesUnset(cluster.References(s.Env[key].Reveal()))) {
			want[key], err = p.withReferences(s, s.Env[key].Reveal(), values)
		}
		refusals = append(refusals, at("environment."+key, err))
	}
	links, err := p.links(s)
	for _, l := range links {
		existing, _ := p.app(s).LinkTo(l.to.Name)
		old, had := have[l.variable]
		url := old.Text().Reveal()
		elsewhere := strings.Contains(url, ".internal") && !strings.Contains(url, string(l.host)) // after an older version's rollback
		if had && existing.Variable == l.variable && !elsewhere {
			want[l.variable] = old
		} else if l.variable != "" && err == nil {
			want[l.variable], err = p.linkURL(s, l)
		}
	}
	return want, errors.Join(append(refusals, err)...)
}

// wantedFiles returns the files of the next release. An unchanged content is not sealed again.
func (p *pass) wantedFiles(s *service, values map[string]cluster.Redacted) (files []cluster.ReleaseFile, err error) {
	key, old := p.app(s).Key(), map[string]cluster.ReleaseFile{}
	for _, f := range cmp.Or(p.current(s), &cluster.Release{}).Files {
		old[f.Path] = f
	}
	for _, f := range slices.SortedFunc(slices.Values(s.Files), func(a, b api.ServiceFile) int { return cmp.Compare(a.Path, b.Path) }) {
		was, had := old[f.Path]
		plain := map[string]cluster.Redacted{}
		if had {
			if plain, err = p.Unseal(key, map[string]cluster.Secret{f.Path: was.Content}); err != nil {
				return nil, err
			}
		}
		content, err := s.expand(string(f.Content), values, plain[f.Path], had)
		if err != nil {
			return nil, at("configs", err)
		}
		sealed := map[string]cluster.Secret{f.Path: was.Content}
		if !had || content != plain[f.Path] {
			if sealed, err = p.Seal(key, map[string]cluster.Redacted{f.Path: content}); err != nil {
				return nil, err
			}
		}
		files = append(files, cluster.ReleaseFile{Path: f.Path, Mode: f.Mode, UID: f.UID, GID: f.GID, Content: sealed[f.Path]})
	}
	return files, at("volumes", cluster.ValidateFiles(files))
}
