package compose

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

// A managed database has its own user, password and database name. It can replace an image only if each use of
// the image's login is found and can be rewritten. Any use that is not understood prevents the offer.

var (
	hostKeyRE = cluster.Pattern(`(?i)^(.*?)(?:HOST(?:_?NAME)?|SERVER|ADDR(?:ESS)?)$`)
	// engineKeyRE matches the variables in which "postgres" names the software, and not a host.
	engineKeyRE = cluster.Pattern(`(?i)(TYPE|CLIENT|DRIVER|DIALECT|ENGINE|CONNECTION|ADAPTER|PROVIDER|VENDOR|BACKEND)$`)
	// bystanderRE matches the images of servers that never connect to a database by default.
	bystanderRE = cluster.Pattern(`(^|/)(postgres|redis|valkey|memcached|mongo|mariadb|mysql|rabbitmq|minio|meilisearch|clickhouse-server)([:@]|$)`)
)

// rootPassword is the variable with the second login of an image of MySQL, which a managed database does not offer.
const rootPassword = "MYSQL_ROOT_PASSWORD"

// loginKeys has the endings of the variables that hold each part of a login.
var loginKeys = map[string]string{"user": "USER USERNAME USER_NAME", "password": "PASSWORD PASS PASSWD PWD",
	"name": "NAME DB DATABASE DBNAME DB_NAME DATABASE_NAME"}

// replacement is a service with the changes that its clients need to use a managed database.
type replacement struct {
	*replaceable
	db      *service
	version string
	// login has the user, the password and the name of the image's database.
	login map[string]string
	// env has the changed variables of each client.
	env map[*service]map[string]string
}

// replaceDatabases offers a managed database for each image that allows one. It makes the replacement if the
// user has accepted, now or in an earlier apply.
func (l *loader) replaceDatabases() {
	const obstacle = "a managed database cannot replace it, because %v"
	conditions := offer("see the conditions", "paas help templates")
	replaced, obstacles := false, map[*service]error{}
	for _, s := range l.services {
		kind := replaceableKind(databaseOf(s.Image).Kind)
		if s.skipped || s.ext.Managed != nil || kind == nil || !l.ManagedDatabases && !l.offers {
			continue
		}
		deployed := s.deployedApp()
		managed := deployed != nil && deployed.Service != nil
		switch r, err := s.planReplacement(kind, deployed); {
		case err != nil && managed:
			s.refuseWithFixes("image", conditions, obstacle, err)
		case err != nil:
			obstacles[s] = err
		case managed || l.ManagedDatabases:
			r.apply()
			replaced = true
		default:
			l.Offers = append(l.Offers, s.name)
			s.noteWithFixes("image", cluster.Fixes{l.option("", "use managed databases", "--managed-databases")},
				"a managed %s %s can replace it, with %s", services.Title(r.kind), r.version, r.backups)
		}
	}
	if !l.ManagedDatabases {
		return
	}
	for _, s := range l.services {
		if err := obstacles[s]; err != nil && replaced {
			s.noteWithFixes("image", conditions, obstacle, err)
		} else if err != nil {
			s.refuseWithFixes("image", conditions, obstacle, err)
		}
	}
	if !replaced && len(obstacles) == 0 {
		l.Notes = append(l.Notes, api.PlanNote{File: l.shown(l.documents[0].path),
			Text: "no service has an image of Postgres, MySQL or MongoDB that a managed database could replace"})
	}
}

// deployedApp returns the app of the service, or nil.
func (s *service) deployedApp() *api.AppInfo {
	members := s.Deployed.members(s.Project.Name)
	if i := slices.IndexFunc(members, func(a api.AppInfo) bool { return a.Project.Service == s.name }); i >= 0 {
		return &members[i]
	}
	return nil
}

// planReplacement returns the replacement of s, or the reason why there is none.
func (s *service) planReplacement(kind *replaceable, deployed *api.AppInfo) (r *replacement, err error) {
	if deployed != nil && deployed.Service == nil {
		return nil, errors.New("it is deployed already, and its data would stay behind")
	}
	r = &replacement{replaceable: kind, db: s, env: map[*service]map[string]string{}, login: kind.loginOf(s.value)}
	if r.version, err = kind.managedVersion(s); err != nil {
		return nil, err
	}
	if deployed != nil {
		r.version = deployed.Service.Version
	}
	if err := r.checkPlain(); err != nil {
		return nil, err
	}
	for _, client := range s.services {
		if client != s && client.out.Database == nil {
			if err := r.connect(client); err != nil {
				return nil, err
			}
		}
	}
	if len(r.env) == 0 {
		return nil, errors.New("no service has its login in variables")
	}
	return r, nil
}

// value returns a variable of the service's environment.
func (s *service) value(key string) string { return s.emptied(s.out.Env[key].Reveal()) }

// checkPlain returns the first thing that the service does besides starting an empty database.
func (r *replacement) checkPlain() error {
	s := r.db
	for _, key := range slices.Sorted(maps.Keys(s.out.Env)) {
		if value := strings.TrimSpace(s.value(key)); r.settings.MatchString(key) && value != "" && value != "--data-checksums" {
			return fmt.Errorf("it has the setting %s", key)
		}
	}
	for _, v := range s.Volumes {
		shared := slices.ContainsFunc(s.services, func(o *service) bool {
			return o != s && v.Source != "" && slices.ContainsFunc(o.Volumes, func(w types.ServiceVolumeConfig) bool { return w.Source == v.Source })
		})
		if !among(clockFiles, v.Source) && (shared || !cluster.WithinPath(v.Target, r.path)) {
			return fmt.Errorf("it mounts %s", v.Target)
		}
	}
	for _, m := range s.out.Mounts {
		if m.Location.Path() != "" {
			return fmt.Errorf("it keeps its data in %s", m.Location.Path())
		}
	}
	switch {
	case len(s.out.Files) > 0:
		return fmt.Errorf("it has the file %s", s.out.Files[0].Path)
	case len(s.Command)+len(s.Entrypoint) > 0:
		return errors.New("it has its own command")
	case s.keys["x-paas"] != nil || s.public != nil || len(s.out.DependsOn) > 0:
		return errors.New("it has x-paas, a public port or a dependency")
	case r.login["password"] == "":
		return errors.New("it has no password")
	}
	return nil
}

// connect records the changes with which client logs in to the managed database.
func (r *replacement) connect(client *service) error {
	changed, understood := map[string]string{}, map[string]bool{}
	keys := slices.Sorted(maps.Keys(client.out.Env))
	for _, key := range keys {
		value := client.value(key)
		if url := r.rewriteURL(value); url != "" {
			changed[key] = url
		} else if m := hostKeyRE().FindStringSubmatch(key); m != nil && r.isHost(strings.TrimSuffix(value, r.port)) {
			understood[key] = r.rewriteLogin(client, m[1], changed)
		} else if among(r.names, value) && engineKeyRE().MatchString(key) {
			understood[key] = true
		}
	}
	connected := len(changed) > 0
	if connected { // an env file that is shared with the database brings these
		r.rewriteLogin(client, r.prefix, changed)
	}
	uses := r.usePattern()
	for _, key := range keys {
		if changed[key] == "" && !understood[key] && uses.MatchString(client.value(key)) {
			return fmt.Errorf("%s of service %s uses it in a way that paas cannot rewrite", key, client.name)
		}
	}
	texts, _ := json.Marshal([]any{client.Command, client.Entrypoint, client.process.Command, client.HealthCheck, client.ext.settings}) // plain data
	for _, f := range client.out.Files {
		texts = append(append(texts, '\n'), f.Content...)
	}
	switch guessable := cluster.References(r.login["password"]) == nil; {
	case uses.Match(texts):
		return fmt.Errorf("a command or a file of service %s uses it", client.name)
	case connected && client.skipped:
		return fmt.Errorf("service %s uses it, and is skipped", client.name)
	case connected:
		r.env[client] = changed
	case guessable && !bystanderRE().MatchString(client.Image):
		return fmt.Errorf("the image of service %s may have its fixed password built in", client.name)
	}
	return nil
}

// rewriteURL returns a URL of the image's database with the managed login; "" for any other value.
func (r *replacement) rewriteURL(value string) string {
	m := r.url.FindStringSubmatch(value)
	if m == nil || !r.isHost(m[4]) || m[2] != r.login["user"] || m[3] != r.login["password"] {
		return ""
	}
	database := m[6]
	if name, fixed := r.login["name"]; fixed && name != database {
		return ""
	} else if fixed {
		database = r.reference("name")
	}
	return m[1] + r.reference("user") + ":" + r.reference("password") + "@" + m[4] + m[5] + "/" + database + cmp.Or(r.query, m[7])
}

// rewriteLogin changes the user, the password and the database name among the variables with a prefix. It reports
// whether all three are there.
func (r *replacement) rewriteLogin(client *service, prefix string, changed map[string]string) bool {
	found := map[string]bool{}
	for key := range client.out.Env {
		ending, ok := strings.CutPrefix(strings.ToUpper(key), strings.ToUpper(prefix))
		for part, endings := range loginKeys {
			if ok && among(endings, ending) && r.login[part] != "" && client.value(key) == r.login[part] {
				changed[key], found[part] = r.reference(part), true
			}
		}
	}
	return len(found) == len(loginKeys)
}

func (r *replacement) isHost(name string) bool {
	return slices.Contains(r.db.out.Aliases, strings.ToLower(name))
}

// usePattern matches text that has the password or a host name of the database.
func (r *replacement) usePattern() *regexp.Regexp {
	words := []string{regexp.QuoteMeta(strings.ToValidUTF8(r.login["password"], ""))}
	if root := r.db.value(rootPassword); root != "" {
		words = append(words, regexp.QuoteMeta(strings.ToValidUTF8(root, "")))
	}
	for _, alias := range r.db.out.Aliases {
		words = append(words, regexp.QuoteMeta(alias))
	}
	pattern := `(?:^|[^\w.-]|\\[nt]|-h)(?:` + strings.Join(words, "|") + `)(?:$|[^\w.:-]|:(?:$|[^/]))`
	for _, name := range cluster.References(r.login["password"] + r.db.value(rootPassword)) {
		pattern += "|" + regexp.QuoteMeta(cluster.Reference(name))
	}
	return regexp.MustCompile(pattern)
}

func (r *replacement) variable(part string) string {
	return "MANAGED_" + strings.ToUpper(part+"_"+nonWordRE().ReplaceAllString(r.db.name, "_"))
}

func (r *replacement) reference(part string) string { return cluster.Reference(r.variable(part)) }

// apply makes the service a managed database, and gives its login to the clients.
func (r *replacement) apply() {
	db := r.db
	own := func(n api.PlanNote) bool { return n.Service == db.name }
	db.Notes, db.Refusals = slices.DeleteFunc(db.Notes, own), slices.DeleteFunc(db.Refusals, own)
	db.out = api.ProjectService{Name: db.name, App: db.out.App, Networks: db.out.Networks, Aliases: db.out.Aliases,
		Database: &api.ServiceDatabase{Kind: r.kind, Version: r.version, CPUMilli: db.databaseCPU()}}
	db.note("image", "", "a managed %s %s replaces %s; its user is not a superuser", services.Title(r.kind), r.version, db.Image)
	for part := range loginKeys {
		db.variables[r.variable(part)] = api.ServiceVariable{Kind: api.VariableDatabase, Service: db.name, Part: part}
	}
	for _, client := range db.services {
		changed := r.env[client]
		for key, value := range changed {
			client.out.Env[key] = cluster.Redacted(value)
		}
		if changed != nil {
			client.note("environment", "", "set to the login of the managed database: %s", strings.Join(slices.Sorted(maps.Keys(changed)), ", "))
			client.out.DependsOn = slices.Compact(slices.Sorted(slices.Values(append(client.out.DependsOn, db.name))))
		}
		stated := slices.ContainsFunc(client.out.Links, func(l api.ServiceLink) bool { return l.To == db.name })
		if slices.Contains(client.out.DependsOn, db.name) && !stated { // without a variable, which the file does not expect
			client.out.Links = append(client.out.Links, api.ServiceLink{To: db.name})
		}
	}
}
