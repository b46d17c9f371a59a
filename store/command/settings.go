package command

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/setting"
)

// ChangeSettings changes cluster settings, all or none. A new base domain makes the previous one an old domain. A value
// from a server's flags is refused if a user or another server has set the setting.
type ChangeSettings struct {
	By
	Values map[string]cluster.SettingValue
}

// maxOldDomains limits the old base domains, each of which costs a route and a certificate for every app.
const maxOldDomains = 4

func (c ChangeSettings) apply(d *cluster.Draft) (Outcome, error) {
	old := *d.State().Settings()
	next := old
	next.Values = maps.Clone(old.Values)
	for _, name := range slices.Sorted(maps.Keys(c.Values)) { // "domain" comes before "old-domains"
		if err := putSetting(d.State(), &next, name, c.Values[name]); err != nil {
			return Outcome{}, err
		}
	}
	fingerprint := func(_ string, s cluster.Secret) string { return s.String() }
	before, after := setting.Stored(&old, fingerprint), setting.Stored(&next, fingerprint)
	sameOrigin := func(a, b cluster.SettingValue) bool { return a.Server == b.Server }
	if maps.Equal(before, after) && maps.EqualFunc(old.Values, next.Values, sameOrigin) {
		return Outcome{}, errUnchanged
	}
	if err := cmp.Or(after.Validate(), checkBaseDomains(d.State(), &next), checkPublicHost(d.State(), &next),
		checkEntry(d.State(), before, after)); err != nil {
		return Outcome{}, err
	}
	moveDefaultDomains(d, &old, &next)
	d.PutSettings(next)
	for _, k := range setting.Keys() {
		if _, named := c.Values[k.Name]; !named && before[k.Name] == after[k.Name] {
			continue
		}
		e := cluster.Event{Action: "cluster.setting", Target: k.Name, Text: "setting " + k.Name + " changed"}
		if !k.File {
			e.Before, e.After = oneLine(before[k.Name]), oneLine(after[k.Name])
		}
		c.event(d, e)
	}
	return Outcome{}, nil
}

// putSetting validates a value and writes it to next.
func putSetting(s *cluster.State, next *cluster.Settings, name string, v cluster.SettingValue) error {
	key, err := setting.Find(name)
	if err != nil {
		return err
	}
	if key.Secret && v.Text != "" || !key.Secret && v.Secret != nil {
		return cluster.Invalid("cluster_setting", "the value of %s has the wrong encryption", name)
	}
	if old, found := next.Values[name]; found && v.Server != "" && !old.FollowsFlags(s, v.Server) {
		return cluster.Conflict("cluster_setting", "%s is already set", name).WithDetails("", "paas settings")
	}
	if v.Server == "" { // a server checks its flags when it starts
		if v.Text, err = key.Parse(v.Text); err != nil {
			return err
		}
	}
	switch name {
	case setting.Domain:
		domain := cluster.Hostname(v.Text)
		next.OldDomains = slices.DeleteFunc(next.BaseDomains(), func(h cluster.Hostname) bool { return h == domain })
		next.Domain = domain
		if len(next.OldDomains) == 0 {
			next.OldDomains = nil // as after a snapshot
		}
	case setting.OldDomains:
		next.OldDomains = nil
		for _, word := range setting.Split(v.Text) {
			if domain := cluster.Hostname(word); domain != next.Domain {
				next.OldDomains = append(next.OldDomains, domain)
			}
		}
	case setting.PublicURL:
		next.PublicURL = v.Text
	default:
		if next.Values == nil {
			next.Values = map[string]cluster.SettingValue{}
		}
		next.Values[name] = v
	}
	return nil
}

// checkBaseDomains refuses a new base domain that would give one host name two owners.
func checkBaseDomains(s *cluster.State, next *cluster.Settings) error {
	if len(next.OldDomains) > maxOldDomains {
		return cluster.Invalid("cluster_setting", "the cluster can serve at most %d old domains", maxOldDomains).
			WithFix("list those to keep", "paas settings set old-domains=DOMAIN")
	}
	for _, base := range next.BaseDomains() {
		taken := cluster.Conflict("domain_taken", "%s cannot be a base domain", base)
		if app := s.LookupApp(next.AppOf(base)); app != nil {
			return taken.Because("it would also be a default domain of app %s", app.Name).
				WithHint("choose another domain, or rename the app")
		}
		if slices.Contains(s.Settings().BaseDomains(), base) {
			continue
		}
		for x := range s.Domains() {
			label, parent, _ := strings.Cut(string(x.Host), ".")
			name := cluster.AppName(label)
			own := name == x.App && x.Redirect == "" && x.Port == 0 && x.Path == ""
			if x.Host == base || parent == string(base) && !own && (label == "*" || s.LookupApp(name) != nil) {
				return taken.Because("%s is a custom domain of app %s", x.HostPath(), x.App).
					WithFix("remove it first", "paas domains remove %s -a %s", x.HostPath(), x.App)
			}
		}
	}
	return nil
}

// checkPublicHost refuses a public URL at which an app would receive the tokens of login links.
func checkPublicHost(s *cluster.State, next *cluster.Settings) error {
	host := next.PublicHost()
	app := s.LookupApp(next.AppOf(host))
	if x := s.AnyDomainOn(host); x != nil {
		app = s.LookupApp(x.App)
	}
	if app == nil {
		return nil
	}
	return cluster.Conflict("domain_taken", "%s cannot be the public URL", next.PublicURL).
		Because("%s is a domain of app %s", host, app.Name).
		WithFix("use the base domain", "paas settings set public-url=https://%s", next.Domain)
}

// moveDefaultDomains makes the redirects to an app's default domain, and the paths on it, follow a new base domain.
func moveDefaultDomains(d *cluster.Draft, old, next *cluster.Settings) {
	if old.Domain == next.Domain {
		return
	}
	for app := range d.State().Apps() {
		d.MovePaths(app.Name, next.Host(app.Name))
	}
	for _, x := range slices.Collect(d.State().Domains()) {
		if x.Redirect == old.Host(x.App) {
			moved := *x
			moved.Redirect = next.Host(x.App)
			d.PutDomain(moved)
		}
	}
}
