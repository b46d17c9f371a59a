package projects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/builder/recipe"
	"paas/cluster"
	"paas/server/deploy/datarefs"
	"paas/store/command"
)

// copies reports whether a service is yet to get the release of another app as its first.
func (p *pass) copies(s *service) bool { return s.CopyOf != nil && p.current(s) == nil }

// copyBuildSettings gives the new clone of an app the settings with which its original is built.
func (p *pass) copyBuildSettings(s *service) error {
	from := s.Original
	if from == nil || !s.Added || p.current(s) != nil || from.BuildSettings == nil && from.Folder == "" {
		return nil
	}
	return p.do(command.UpdateApp{By: p.by, Name: s.plan.App, Folder: &from.Folder, Build: from.BuildSettings})
}

// copyRelease makes an update release the image and the processes of ProjectService.CopyOf. Variables and files are those
// of the request, and the defaults of the image's source.
func (p *pass) copyRelease(s *service, u *update) (err error) {
	from, c := s.CopyOf, &u.release
	c.Image, c.Variants, c.Prebuilt, c.SourceDigest = from.Image, from.Variants, from.Prebuilt, from.SourceDigest
	c.Commit, c.CommitInfo, c.PromotedFrom = from.Commit, from.CommitInfo, from.App
	c.Processes, c.Rollout, c.Canary = maps.Clone(from.Processes), from.Rollout, nil
	for t, process := range c.Processes {
		process.Autoscale = nil
		c.Processes[t] = process
	}
	templates, err := p.sealTemplates(s)
	if err != nil {
		return err
	}
	c.SetConfig = cluster.CloneConfig(c.SetConfig)
	maps.Copy(c.SetConfig, templates)
	for key, value := range c.SetConfig {
		value.Overrides = from.Config[key].Overrides
		c.SetConfig[key] = value
	}
	u.changed = true
	s.record(add, "image", "%s", cmp.Or(from.Prebuilt, fmt.Sprintf("the same as %s %s", from.App, from.Version)))
	if len(c.SetConfig) > 0 {
		s.record(add, "env", "%s", joinKeys(c.SetConfig))
	}
	for _, f := range u.Files {
		s.record(add, "files", "%s", f.Path)
	}
	if from.Origin == nil {
		return nil
	}
	c.Origin = new(*from.Origin)
	o, source, key := c.Origin, p.st.KeyOf(from.App), p.app(s).Key()
	if o.Embedded, err = p.Reseal(source, key, o.Embedded, slices.Collect(maps.Keys(o.Embedded))); err != nil {
		return err
	}
	if o.Defaults, err = p.Reseal(source, key, o.Defaults, slices.Collect(maps.Keys(o.Defaults))); err != nil {
		return err
	}
	generated := map[string]cluster.Redacted{}
	for name, generator := range o.Generated {
		generated[name] = recipe.NewSecret(generator)
	}
	if c.DefaultConfig, err = p.Seal(key, generated); err == nil {
		maps.Copy(c.DefaultConfig, o.Defaults)
	}
	return err
}

// sealTemplates encrypts the variables of a copy that refer to other variables.
func (p *pass) sealTemplates(s *service) (map[string]cluster.Secret, error) {
	values, unknown := p.values(s)
	refs, err := datarefs.NewResolver(p.Plane, p.st, p.app(s))
	if err := cmp.Or(unknown, err); err != nil {
		return nil, err
	}
	all := datarefs.Values{}
	for key, text := range s.Templates.Set {
		value, err := p.withReferences(s, text.Reveal(), values)
		if err != nil {
			return nil, err
		}
		if all[key], err = value.AsTemplate(key); err != nil {
			return nil, err
		}
	}
	return refs.Seal(all)
}

// keepOrigins removes from o what a command has set in the original of a clone, so that no file removes it from the clone
// either. It returns o as it is for all other services.
func (p *pass) keepOrigins(s *service, o cluster.Owned, links []link) cluster.Owned {
	if s.Original == nil {
		return o
	}
	file := s.Original.Project.Owned
	o.Keys, o.Links, o.Domains = p.fileKeys(s, o.Keys), nil, nil
	o.Mounts = sorted(slices.DeleteFunc(o.Mounts, func(path string) bool { return !slices.Contains(file.Mounts, path) }))
	originals := p.st.Members(s.Original.Project.Name)
	for _, l := range links {
		if to := originals[cmp.Or(l.to.Project, &cluster.ProjectMember{}).Service]; to != nil {
			if old, _ := s.Original.LinkTo(to.Name); slices.Contains(file.Links, old.Host) {
				o.Links = sorted(o.Links, []cluster.Hostname{l.host})
			}
		}
	}
	for _, d := range p.domains(s) {
		for _, name := range file.Domains {
			if old := p.st.LookupDomain(name); old != nil && old.Port == d.Port && old.Path == d.Path {
				o.Domains = sorted(o.Domains, []string{d.Domain().HostPath()})
			}
		}
	}
	return o
}

// fileKeys is keepOrigins for the names of variables.
func (p *pass) fileKeys(s *service, keys []string) []string {
	if s.Original == nil {
		return keys
	}
	stated := p.st.FileKeys(s.Original)
	return sorted(slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(stated, key) }))
}

func joinKeys[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }
