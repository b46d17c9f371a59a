package projects

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// maxRandomLength limits api.ServiceVariable.Length.
const maxRandomLength = 1024

// newValue returns a new random value, or false if v is not random.
func newValue(v api.ServiceVariable) (cluster.Redacted, bool) {
	b := make([]byte, max(v.Length, 16))
	_, _ = rand.Read(b) // never fails: crypto/rand aborts the process instead
	switch v.Kind {
	case api.VariableLowercase:
		return randomText("abcdefghijklmnopqrstuvwxyz", v.Length), true
	case api.VariableAlphanumeric:
		return randomText("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", v.Length), true
	case api.VariableHex:
		return cluster.Redacted(hex.EncodeToString(b)[:v.Length]), true
	case api.VariableBase64:
		return cluster.Redacted(base64.StdEncoding.EncodeToString(b[:v.Length])), true
	case api.VariableUUID:
		b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
		return cluster.Redacted(fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])), true
	}
	return "", false
}

func randomText(alphabet string, n int) cluster.Redacted {
	text := make([]byte, n)
	for i := range text {
		k, _ := rand.Int(rand.Reader, big.NewInt(int64(len(alphabet)))) // rand.Reader never fails
		text[i] = alphabet[k.Int64()]
	}
	return cluster.Redacted(text)
}

// generate returns the service's random values, including new ones. It takes a value from another service if one has
// it.
func (p *pass) generate(s *service) (map[string]cluster.Secret, error) {
	app := p.app(s)
	all := maps.Clone(app.Project.Generated)
	for _, name := range slices.Sorted(maps.Keys(s.Variables)) {
		v := s.Variables[name]
		if v.Length < 0 || v.Length > maxRandomLength {
			return nil, cluster.Invalid("project", "%.60s cannot have length %d", name, v.Length).Because("the limit is %d", maxRandomLength)
		}
		value, err := p.valueOf(s, name, v)
		if err != nil {
			return nil, err
		} else if value == "" {
			continue
		}
		sealed, err := p.Seal(app.Key(), map[string]cluster.Redacted{name: value})
		if err != nil {
			return nil, err
		}
		all = cluster.CloneConfig(all)
		all[name] = sealed[name]
	}
	return all, nil
}

// valueOf returns the value to store for a variable, or "" if it is not random or is stored already.
func (p *pass) valueOf(s *service, name string, v api.ServiceVariable) (cluster.Redacted, error) {
	app := p.app(s)
	fresh, random := newValue(v)
	if sealed, has := app.Project.Generated[name]; has && v.Value != "" {
		plain, err := p.Unseal(app.Key(), map[string]cluster.Secret{name: sealed})
		if err != nil || plain[name] == v.Value {
			return "", err
		}
	} else if has || !random {
		return "", nil
	}
	if v.Value != "" {
		return v.Value, nil
	}
	shared, from, err := p.sharedValue(name)
	if from != nil || err != nil {
		if err == nil && p.service(from.Project.Service) == nil {
			s.record(add, "secret", "%s is taken from %s", name, from.Name)
		}
		return shared, err
	}
	s.record(add, "secret", "%s is generated", name)
	return fresh, cmp.Or(p.checkNoOldData(name), p.checkNotInUse(name))
}

// checkNotInUse refuses a new value for a config variable that has one, with which a database may be initialized.
func (p *pass) checkNotInUse(name string) error {
	for _, s := range p.services {
		for _, key := range slices.Sorted(maps.Keys(s.Env)) {
			app, _ := p.before.App(s.plan.App)
			if app == nil || !slices.Contains(cluster.References(s.Env[key].Reveal()), name) {
				continue
			}
			if _, set := app.Config[key]; set && app.Current != 0 {
				return cluster.Conflict("project", "%s cannot be generated", name).Because("it would replace the value of %s in %s", key, app.Name).
					WithHint(fmt.Sprintf("set %s in .env for one apply, to the old value or to a new one", name))
			}
		}
	}
	return nil
}

func (p *pass) sharedValue(name string) (value cluster.Redacted, from *cluster.App, err error) {
	for _, other := range slices.Sorted(maps.Values(p.apps)) {
		app, _ := p.st.App(other)
		if app == nil || app.Project == nil || app.Project.Name != p.project.Name {
			continue
		}
		if sealed, has := app.Project.Generated[name]; has {
			plain, err := p.Unseal(app.Key(), map[string]cluster.Secret{name: sealed})
			return plain[name], app, err
		}
	}
	return "", nil, nil
}

// checkNoOldData refuses a new value for a service that would mount the data of a destroyed app, which still expects
// the old value.
func (p *pass) checkNoOldData(name string) error {
	for _, s := range p.services {
		if _, uses := s.Variables[name]; !uses || p.current(s) != nil {
			continue
		}
		for _, m := range s.mounts {
			v, err := p.before.Volume(m.owner, m.volume)
			if owner, _ := p.before.App(m.owner); err == nil && v.Written && (owner == nil || v.CreatedAt.Before(owner.CreatedAt)) {
				return cluster.Conflict("project", "%s cannot be generated", name).
					Because("volume %s of the destroyed app %s has data that may need the old value", v.Name, v.App).
					WithHint(fmt.Sprintf("set %s in .env, or start without the data: paas volumes destroy %s -a %s", name, v.Name, v.App))
			}
		}
	}
	return nil
}

// lostSecrets lists the generated values that are destroyed with an app, although the data of its volumes may need them.
func (p *pass) lostSecrets(name cluster.AppName) (lost []api.PlanChange) {
	app, err := p.st.App(name)
	if err != nil || !slices.ContainsFunc(slices.Collect(p.st.VolumesOf(name)), func(v *cluster.Volume) bool { return v.Written }) {
		return nil
	}
	for _, variable := range slices.Sorted(maps.Keys(app.Project.Generated)) {
		if !slices.ContainsFunc(p.services, func(s *service) bool { _, uses := s.Variables[variable]; return uses }) {
			lost = append(lost, api.PlanChange{Op: remove, Subject: "secret",
				Text: fmt.Sprintf("%s is lost, and the data may need it; save it first: paas config export -a %s", variable, name)})
		}
	}
	return lost
}

// values returns the values of a service's variables, except those that are unset.
func (p *pass) values(s *service) (map[string]cluster.Redacted, error) {
	app := p.app(s)
	all, err := p.Unseal(app.Key(), app.Project.Generated)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(s.Variables)) {
		switch v := s.Variables[name]; v.Kind {
		case api.VariableUnset:
			delete(all, name)
		case api.VariableURL, api.VariableHost, api.VariableDatabase:
			if all[name], err = p.address(s, v); err != nil {
				return nil, err
			}
		default:
			if _, stored := all[name]; !stored {
				return nil, cluster.Conflict("plan_stale", "%.60s has no value", name).WithHint("review the new plan: paas plan")
			}
		}
	}
	return all, nil
}

// address returns the value of a variable that refers to another service.
func (p *pass) address(s *service, v api.ServiceVariable) (cluster.Redacted, error) {
	name, known := p.apps[v.Service]
	if other := p.service(v.Service); other != nil && other.refused {
		return "", nil // it has its own refusal
	}
	if !known {
		return "", cluster.NotFound("project", "a variable refers to service %.60q, which is skipped or does not exist", v.Service)
	}
	if v.Kind != api.VariableDatabase {
		host := p.hostOf(name, api.AddDomain{Host: v.Host, Port: v.Port})
		if v.Kind == api.VariableURL {
			return cluster.Redacted(p.config.URL(host)), nil
		}
		return cluster.Redacted(host), nil
	}
	to, err := p.st.App(name)
	if err != nil {
		return "", err
	}
	l, _ := p.app(s).LinkTo(name)
	_, whole, err := p.config.Databases.LinkURL(p.st, to, l.Host)
	if err != nil {
		return "", err
	}
	u, err := url.Parse(whole.Reveal())
	if err != nil {
		return "", errors.New("parse the URL of a database") // the cause would quote the password
	}
	password, _ := u.User.Password()
	return cluster.Redacted(map[string]string{"url": whole.Reveal(), "host": u.Hostname(), "port": u.Port(),
		"user": u.User.Username(), "password": password, "name": strings.TrimPrefix(u.Path, "/")}[v.Part]), nil
}

// expand fills in the variables of a value. If one is unset, it returns the current value, which must exist.
func (s *service) expand(text string, values map[string]cluster.Redacted, current cluster.Redacted, exists bool) (cluster.Redacted, error) {
	for _, name := range cluster.References(text) {
		if s.Variables[name].Kind != api.VariableUnset {
			continue
		}
		if exists {
			return current, nil
		}
		return "", cluster.Invalid("variable_unset", "variable %s is not set", name).
			WithHint(fmt.Sprintf("set it in .env or the environment, or give it a default: ${%s:-VALUE}", name))
	}
	return cluster.Redacted(cluster.ExpandReferences(text, values)), nil
}

func (s *service) usesUnset(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return s.Variables[name].Kind == api.VariableUnset })
}
