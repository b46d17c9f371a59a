package datarefs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// SealChange encrypts the values that a request sets, with their references. It omits those that the app has already,
// unless they are shared.
func (r *Resolver) SealChange(by command.By, in api.ChangeConfig) (map[string]cluster.Secret, error) {
	have, err := r.Read(r.app.Config)
	if err != nil {
		return nil, err
	}
	set, templates := Literals(in.Set), map[string]bool{}
	parse := parser{Resolver: r, by: by, have: have, set: in.Set, allowed: map[*target]bool{}}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(in.Templates))) {
		if set[key], err = parse.template(key); err != nil {
			return nil, err
		}
		templates[key] = true
	}
	next := maps.Clone(have)
	maps.Copy(next, set)
	next = r.Convert(next)
	for key := range set {
		old, v := have[key], next[key]
		// The import of an export keeps the references, although a text cannot tell url from direct_url.
		same := (old.Text() == v.Text() || old.Text() == v.rewrite(useLinkHost).Text()) && old.stored.Refers == nil &&
			(old.references() == nil || slices.Equal(old.hosts(), v.hosts()))
		if templates[key] {
			same = old.Equal(v) && slices.Equal(old.references(), v.references())
		}
		if stored, had := r.app.Config[key]; had && stored.Shared == 0 && same {
			delete(set, key)
		} else {
			set[key] = v.rewrite(useLinkHost)
		}
	}
	return r.Seal(set)
}

// useLinkHost replaces the name that a database has after a rename or a major upgrade, which the next one would end.
func useLinkHost(p *piece) {
	if p.to.Part == cluster.PartHost && strings.HasSuffix(p.text.Reveal(), privateSuffix) {
		p.text = cluster.Redacted(p.to.Host)
	}
}

// parser reads the templates of one request.
type parser struct {
	*Resolver
	by   command.By
	have Values
	set  map[string]cluster.Redacted
	// allowed has the databases whose password the caller may use.
	allowed map[*target]bool
}

// template fills in the databases that the value of key refers to. References to variables stay as they are.
func (p parser) template(key string) (v Value, err error) {
	text, set := p.set[key]
	if !set {
		return v, cluster.Invalid("config_reference", "%s is listed as a template, but is not set", cluster.Quote(key))
	}
	if _, err := cluster.TemplateReferences(key, text); err != nil {
		return v, err
	}
	texts, names := cluster.SplitTemplate(text)
	for i, name := range names {
		v.add(piece{text: texts[i]})
		ref, err := p.reference(key, name)
		if err != nil {
			return v, err
		}
		v.add(ref)
		if ref.to.Part == "" {
			v.stored.Refers = append(v.stored.Refers, name)
		} else if i-len(v.stored.Refers) >= cluster.MaxLinkReferences {
			return v, invalidTemplate(key).Because("it has more than %d references to databases", cluster.MaxLinkReferences)
		}
	}
	v.add(piece{text: texts[len(names)]})
	if v.stored.Refers = slices.Compact(slices.Sorted(slices.Values(v.stored.Refers))); v.stored.Refers == nil {
		for i, piece := range v.pieces { // no expansion follows
			v.pieces[i].text = cluster.Redacted(strings.ReplaceAll(piece.text.Reveal(), "$$", "$"))
		}
	}
	return v, command.CheckLevel(p.st, command.ChangeConfig{Set: map[string]cluster.Secret{key: {Links: v.references()}}})
}

func invalidTemplate(key string) *cluster.Error {
	return cluster.Invalid("config_reference", "the value of %s is not valid", key)
}

// reference returns what ${name} stands for. The name of a variable may have dots too, and takes precedence.
func (p parser) reference(key, name string) (piece, error) {
	_, exists := p.have[name]
	_, added := p.set[name]
	label, selector, dotted := strings.Cut(name, ".")
	database, part := splitSelector(selector)
	t, known := p.targetNamed(label), slices.Contains(cluster.Parts(), part)
	switch {
	case name != key && (exists || added) || !dotted || t == nil && !known:
		return piece{text: cluster.Redacted("${" + name + "}")}, nil
	case t == nil:
		return piece{}, invalidTemplate(key).Because("%s has no link to a database %s", p.app.Name, cluster.Quote(label)).
			WithFix("list its links", "paas links -a %s", p.app.Name)
	case !known:
		return piece{}, invalidTemplate(key).Because("a database has no part %s", cluster.Quote(string(part))).
			WithHint("use one of: " + strings.ReplaceAll(strings.Trim(fmt.Sprint(cluster.Parts()), "[]"), " ", ", "))
	case database != "" && !slices.Contains(t.link.Databases, database):
		return piece{}, invalidTemplate(key).Because("the link to %s has no additional database %s", t.db.Name, cluster.Quote(database)).
			WithFix("add it", "paas links add %s %s --databases NAME", p.app.Name, t.db.Name)
	}
	// A project links a service to all of its databases, so a link alone gives no right to the password.
	if part.Includes(cluster.PartPassword) && !p.allowed[t] {
		if err := command.Authorize(p.st, command.LinkApp{By: p.by, App: p.app.Name, To: t.db.Name}); err != nil && !t.admits(p.have) {
			return piece{}, err
		}
		p.allowed[t] = true
	}
	return t.resolve(database, part), nil
}

// targetNamed finds a linked database by its name, by the name in its link's host, or by its service name in the project.
func (r *Resolver) targetNamed(name string) *target {
	if l, linked := r.app.LinkTo(cluster.AppName(name)); linked {
		return r.targetAt(l.Host)
	}
	if t := r.targetAt(cluster.AppName(name).PrivateHost()); t != nil {
		return t
	}
	for _, t := range r.targets {
		if r.app.SameProject(t.db) && t.db.Project.Service == name {
			return t
		}
	}
	return nil
}

// Names returns the references of a value to linked databases as a template names them, sorted.
func (r *Resolver) Names(v Value) (all []string) {
	for _, to := range v.Parts() {
		if t := r.targetAt(to.Host); t != nil {
			all = append(all, string(t.db.Name)+"."+to.Selector())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
