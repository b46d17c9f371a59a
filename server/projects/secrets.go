package projects

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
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

// hasRecord reports whether secrets can be stored in the project. Otherwise each app has a copy of those that it uses.
func (p *pass) hasRecord() bool { return p.st.Supports(cluster.LevelDataOwners) }

// projectSecret returns a secret of the project's record, or "".
func (p *pass) projectSecret(name string) (cluster.Redacted, error) {
	project, _ := p.st.Project(p.project.Name)
	secret, exists := project.Secrets[name]
	if !exists {
		return "", nil
	}
	plain, err := p.Unseal(secret.SealedFor, map[string]cluster.Secret{name: secret.Value})
	return plain[name], err
}

// secretsOf returns the secrets that a service of the project uses.
func (p *pass) secretsOf(app *cluster.App) (map[string]cluster.Redacted, error) {
	all, err := p.Unseal(app.Key(), app.Project.Generated)
	for _, name := range app.Project.Secrets {
		if err == nil {
			all[name], err = p.projectSecret(name)
		}
	}
	return all, err
}

// generate adds the secrets of a service to c, including new ones.
func (p *pass) generate(s *service, c *command.JoinProject) error {
	have, err := p.secretsOf(p.app(s))
	if err != nil {
		return err
	}
	for _, name := range sorted(slices.Collect(maps.Keys(s.Variables)), slices.Collect(maps.Keys(have))) {
		v := s.Variables[name]
		if v.Length < 0 || v.Length > maxRandomLength {
			return cluster.Invalid("project", "%.60s cannot have length %d", name, v.Length).Because("the limit is %d", maxRandomLength)
		}
		value := cmp.Or(v.Value, have[name])
		if have[name] == "" {
			value, err = p.firstValue(s, name, v)
		}
		if err == nil && value != "" && (value != have[name] || p.hasRecord()) {
			err = p.storeSecret(s, c, name, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// storeSecret makes c give a secret to the service. Only a value that the user has stated replaces the project's.
func (p *pass) storeSecret(s *service, c *command.JoinProject, name string, value cluster.Redacted) error {
	stored, err := p.projectSecret(name)
	if err != nil || stored != "" && stored != value && s.Variables[name].Value == "" {
		return err // an older version gave this service another value, which its data may need
	}
	sealed, err := p.Seal(p.app(s).Key(), map[string]cluster.Redacted{name: value})
	if err != nil {
		return err
	}
	m := &c.Member
	m.Generated = cluster.CloneConfig(m.Generated)
	if !p.hasRecord() {
		m.Generated[name] = sealed[name]
		return nil
	}
	delete(m.Generated, name)
	if len(m.Generated) == 0 {
		m.Generated = nil
	}
	m.Secrets = sorted(m.Secrets, []string{name})
	if stored != value {
		c.Secrets = cluster.CloneConfig(c.Secrets)
		c.Secrets[name] = sealed[name]
	}
	if stored != "" && stored != value {
		s.record(change, "secret", "%s is replaced with the value that you set", name)
	}
	return nil
}

// firstValue returns the value of a variable that is new to a service, or "" if it is not a secret.
func (p *pass) firstValue(s *service, name string, v api.ServiceVariable) (cluster.Redacted, error) {
	fresh, random := newValue(v)
	if !random {
		return "", nil
	}
	stored, err := p.projectSecret(name)
	if err != nil {
		return "", err
	}
	switch from := p.userOf(name); {
	case from != nil:
		if !p.inFile(from) && v.Value == "" {
			return "", cluster.Conflict("project", "%s cannot be generated", name).
				Because("app %s of project %s has that secret, and is not in this file", from.Name, p.project.Name).
				WithFixes(cluster.Fix{Text: fmt.Sprintf("to share it, keep service %s in the file, or set %s in .env", from.Project.Service, name)},
					cluster.NewFix("if this is another project, give it its own name", "paas apply --dry-run -p NAME"))
		}
		shared, err := p.secretsOf(from)
		return cmp.Or(v.Value, stored, shared[name]), err
	case stored != "": // like the volumes of a destroyed app, it needs a role in the whole cluster
		if v.Value == "" {
			s.record(add, "secret", "%s keeps the value that a removed service had", name)
		}
		return cmp.Or(v.Value, stored), p.actor.Need(cluster.RoleDeveloper, "")
	case v.Value != "":
		return v.Value, nil
	}
	s.record(add, "secret", "%s is generated", name)
	return fresh, cmp.Or(p.checkNoOldData(name), p.checkNotInUse(name))
}

// userOf returns a service of the project that has a secret, or nil. It prefers one that is in the file.
func (p *pass) userOf(secret string) (user *cluster.App) {
	for _, name := range slices.Sorted(maps.Values(p.apps)) {
		app, _ := p.st.App(name)
		if app == nil || app.Project == nil || app.Project.Name != p.project.Name {
			continue
		}
		if _, own := app.Project.Generated[secret]; own || slices.Contains(app.Project.Secrets, secret) {
			if p.inFile(app) {
				return app
			}
			user = cmp.Or(user, app)
		}
	}
	return user
}

// inFile reports whether the file has the service of an app, even if this apply skips it.
func (p *pass) inFile(app *cluster.App) bool {
	return p.service(app.Project.Service) != nil || slices.Contains(p.project.Skipped, app.Project.Service)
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

// checkNoOldData refuses a new value for a service that would mount the data of a destroyed app, which still expects
// the old value.
func (p *pass) checkNoOldData(name string) error {
	for _, s := range p.services {
		if _, uses := s.Variables[name]; !uses || p.current(s) != nil {
			continue
		}
		for _, m := range s.mounts {
			v, err := p.before.Volume(m.Owner, m.Volume)
			if err == nil && v.Written && isOfEarlierApp(v, p.before.LookupApp(m.Owner)) {
				return cluster.Conflict("project", "%s cannot be generated", name).
					Because("volume %s of the destroyed app %s has data that may need the old value", v.Name, v.App).
					WithFix(fmt.Sprintf("set %s in .env, or start without the data", name), "paas volumes destroy %s -a %s", v.Name, v.App)
			}
		}
	}
	return nil
}

// isOfEarlierApp reports whether v predates app, which may be nil. The times alone cannot tell: a service is dated after the
// others of its project, even if the clock is behind.
func isOfEarlierApp(v *cluster.Volume, app *cluster.App) bool {
	return app == nil || v.CreatedAt.Before(app.CreatedAt) && (app.ID == "" || v.Owner != app.ID)
}

// lostSecrets lists the generated values that are destroyed with an app, although the data of its volumes may need them.
// That happens only while older servers cannot store a project.
func (p *pass) lostSecrets(name cluster.AppName) (lost []api.PlanChange) {
	app, err := p.st.App(name)
	if err != nil || p.hasRecord() ||
		!slices.ContainsFunc(slices.Collect(p.st.VolumesOf(name)), func(v *cluster.Volume) bool { return v.Written }) {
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

// SecretsOf returns the generated secrets that a service uses, by name.
func (m *Manager) SecretsOf(st *cluster.State, app *cluster.App) (map[string]cluster.Redacted, error) {
	return (&pass{Manager: m, project: api.Project{Name: app.Project.Name}, st: st}).secretsOf(app)
}
