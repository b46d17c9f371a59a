package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/builder/tomlfile"
	"paas/cluster"
)

// dokployFile holds the variables, domains and files of a Dokploy template, next to its Compose file.
const dokployFile = "template.toml"

type dokployTemplate struct {
	Variables map[string]any
	Config    struct {
		// Env is a table, a list of tables, or a list of "KEY=value".
		Env     any
		Domains []struct {
			ServiceName, Host, Path, InternalPath string
			StripPath                             bool
			Port                                  any
		}
		Mounts []struct{ FilePath, Content string }
	}
}

var (
	helperRE  = cluster.Pattern(`\$\{([\w-]+)(?::([^{}]*))?\}`)
	nonWordRE = cluster.Pattern(`\W+`)
)

// maxNesting limits variables that refer to each other.
const maxNesting = 10

// readDokploy reads the template's settings, if the project has some.
func (l *loader) readDokploy() error {
	path := filepath.Join(l.root, dokployFile)
	if _, given := l.virtual[path]; !given && (l.Content != nil || !l.needsReading(path)) {
		return nil
	}
	text, err := l.readText(path)
	if err != nil {
		return err
	}
	l.listFile("", path, "template")
	var t dokployTemplate
	if err := tomlfile.Decode(withoutEmptyMounts(text), &t); err != nil {
		return invalid("%s is not a valid Dokploy template", l.shown(path)).Because("%v", err)
	}
	env := t.env()
	x := &expander{loader: l, sources: []map[string]any{t.Variables, env}, done: map[string]string{}}
	l.templateEnv = map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(env)) {
		l.templateEnv[key] = x.expand("env_"+key, fmt.Sprint(env[key]), 0)
	}
	maps.Copy(l.env, l.templateEnv)
	for i, m := range t.Config.Mounts {
		if m.FilePath != "" {
			l.virtual[filepath.Join(l.root, "..", "files", m.FilePath)] = []byte(l.tracer.reveal(x.expand(fmt.Sprint("file_", i), m.Content, 0)))
		}
	}
	for i, d := range t.Config.Domains {
		host := l.tracer.reveal(x.expand(fmt.Sprint("domain_", i), d.Host, 0))
		port, _ := strconv.Atoi(l.tracer.reveal(x.expand("port", fmt.Sprint(d.Port), 0))) // 0 is the service's main port
		prefix := l.tracer.conceal(x.expand(fmt.Sprint("path_", i), d.Path, 0))
		r := route{service: d.ServiceName, port: port, id: cmp.Or(cluster.References(host)...), host: host,
			path: strings.TrimSuffix(prefix, "/"), strip: d.StripPath, rewritten: len(d.InternalPath) > 1}
		if host != cluster.Reference(r.id) {
			l.Notes = append(l.Notes, api.PlanNote{Service: d.ServiceName, File: l.shown(path), Hint: "add your own with x-paas.domains",
				Text: fmt.Sprintf("it gets its default host name instead of %s", d.Host)})
		}
		l.routes = append(l.routes, r)
	}
	return nil
}

// withoutEmptyMounts removes an empty list that later tables extend. Some templates have one, though TOML forbids it.
func withoutEmptyMounts(text string) string {
	if before, after, found := strings.Cut(text, "[[config.mounts]]"); found {
		return strings.Replace(before, "\nmounts = []\n", "\n\n", 1) + "[[config.mounts]]" + after
	}
	return text
}

func (t *dokployTemplate) env() map[string]any {
	env, _ := t.Config.Env.(map[string]any)
	lines, _ := t.Config.Env.([]any)
	env = cluster.CloneConfig(env)
	tables, _ := t.Config.Env.([]map[string]any)
	for _, table := range tables {
		maps.Copy(env, table)
	}
	for _, line := range lines {
		if key, value, ok := strings.Cut(fmt.Sprint(line), "="); ok && !strings.HasPrefix(key, "#") {
			env[strings.TrimSpace(key)] = strings.Trim(value, `"`)
		}
	}
	return env
}

// expander replaces the variables and helpers of a template.
type expander struct {
	*loader
	sources []map[string]any
	done    map[string]string
}

// expand returns text with placeholders for its helpers, which are named after owner.
func (x *expander) expand(owner, text string, depth int) string {
	n, size := 0, len(text)
	return helperRE().ReplaceAllStringFunc(text, func(use string) string {
		m := helperRE().FindStringSubmatch(use)
		for i, source := range x.sources {
			name := []string{"", "env_"}[i] + m[1]
			if value, defined := source[m[1]]; defined && m[2] == "" && name != owner && depth < maxNesting && size < maxDocumentBytes {
				if _, done := x.done[name]; !done {
					x.done[name] = x.expand(name, fmt.Sprint(value), depth+1)
				}
				size += len(x.done[name])
				return x.trace(m[1], x.done[name])
			}
		}
		v, suffix, known := helper(m[1], m[2])
		if !known {
			return use
		}
		name := "TEMPLATE_" + strings.ToUpper(nonWordRE().ReplaceAllString(owner, "_"))
		n++
		if n > 1 {
			name += fmt.Sprint("_", n)
		}
		if value, ok := x.Lookup(name); ok && among("password base64 jwt", m[1]) {
			return x.tracer.mark(origin{name: name, value: value, credential: true})
		} else if ok {
			return value
		}
		x.variables[name] = v
		return cluster.Reference(name) + suffix
	})
}

// helper returns the variable for one of Dokploy's helpers. Those that paas cannot compute are unset.
func helper(name, argument string) (v api.ServiceVariable, suffix string, known bool) {
	n, err := strconv.Atoi(cmp.Or(argument, "0"))
	switch name {
	case "domain":
		v.Kind = api.VariableHost
	case "username":
		v = api.ServiceVariable{Kind: api.VariableLowercase, Length: 12}
	case "password":
		v = api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: cmp.Or(n, 16)}
	case "email":
		v, suffix = api.ServiceVariable{Kind: api.VariableLowercase, Length: 12}, "@example.com"
	case "base64":
		v = api.ServiceVariable{Kind: api.VariableBase64, Length: cmp.Or(n, 32)}
	case "hash":
		v = api.ServiceVariable{Kind: api.VariableHex, Length: cmp.Or(n, 8)}
	case "uuid":
		v.Kind = api.VariableUUID
	case "jwt":
		v.Kind = api.VariableUnset
		if err == nil { // otherwise it is a signed token
			v = api.ServiceVariable{Kind: api.VariableHex, Length: 2 * cmp.Or(n, 32)}
		}
	case "randomPort", "timestamp", "timestamps", "timestampms":
		v.Kind = api.VariableUnset
	default:
		return v, "", false
	}
	return v, suffix, true
}
