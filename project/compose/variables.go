package compose

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"

	"paas/api"
	"paas/cluster"
)

// unsetPrefix marks a variable that has neither a value nor a default, on its way through the loader.
const unsetPrefix = "__unset_"

var (
	// variableRE matches an escaped dollar sign, and a variable without a default.
	variableRE = cluster.Pattern(`\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?::?\?[^{}]*)?\})`)
	defaultRE  = cluster.Pattern(`\$\{([A-Za-z_]\w*):?-([^${}\n]*)\}`)
	// The names of generated values and addresses are Coolify's, whose templates are thus valid input.
	randomRE   = cluster.Pattern(`^SERVICE_(PASSWORD|PASSWORDWITHSYMBOLS|USER|LOWERCASEUSER|BASE64|REALBASE64|HEX)_(?:(16|32|64|128)_)?\w+$`)
	addressRE  = cluster.Pattern(`^SERVICE_(URL|FQDN)_([\w-]+?)(?:_([0-9]{1,5}))?$`)
	databaseRE = cluster.Pattern(`^SERVICE_DATABASE_(URL|HOST|PORT|USER|PASSWORD|NAME)_(\w+)$`)
)

// plainVariables returns the variables that text uses without a default.
func plainVariables(text string) (names []string) {
	for _, m := range variableRE().FindAllStringSubmatch(text, -1) {
		if name := m[1] + m[2]; name != "" {
			names = append(names, name)
		}
	}
	return names
}

// lookup returns the value of a variable, for a place where it is encrypted.
func (l *loader) lookup(name string) (string, bool) {
	value, ok := l.lookupMarked(name)
	return l.tracer.reveal(value), ok
}

// lookupMarked returns the value of a variable with its marks: from the environment, from an env file, from a template,
// or a placeholder.
func (l *loader) lookupMarked(name string) (string, bool) {
	if name, unset := strings.CutPrefix(name, unsetPrefix); unset {
		l.variables[name], l.unset[name] = api.ServiceVariable{Kind: api.VariableUnset}, true
		return cluster.Reference(name), true
	}
	if name == "COMPOSE_PROJECT_NAME" && l.follows(cluster.ComposeProjectName) { // the revision is set once the name is known
		return string(l.Project.Name), true
	}
	value, ok := l.Lookup(name)
	if !ok {
		value, ok = l.env[name]
	}
	if ok {
		l.given[name] = value
	}
	switch {
	case randomRE().MatchString(name) && (!ok || value != "" && cluster.References(value) == nil):
		v := randomVariable(name)
		v.Value = cluster.Redacted(l.tracer.reveal(value))
		l.variables[name] = v
	case ok:
		return l.remember(name, value), true
	case addressRE().MatchString(name), databaseRE().MatchString(name):
		if _, known := l.variables[name]; !known {
			l.variables[name] = api.ServiceVariable{} // resolveAddresses completes it
		}
	default:
		return "", false
	}
	return cluster.Reference(name), true
}

// remember records the value of a variable that may be secret, and returns it with its marks.
func (l *loader) remember(name, marked string) string {
	if l.budget.err != nil {
		return ""
	}
	if value := l.tracer.reveal(marked); mayBeSecret(name, value) || l.isStored(name) && len(value) >= minSecretBytes {
		l.secrets[name] = value
	}
	return l.trace(name, marked)
}

func randomVariable(name string) api.ServiceVariable {
	m := randomRE().FindStringSubmatch(name)
	n, _ := strconv.Atoi(m[2]) // 0 if there is none
	v := api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: cmp.Or(n, 32)}
	switch m[1] {
	case "USER", "LOWERCASEUSER":
		v.Kind, v.Length = api.VariableLowercase, 16
	case "REALBASE64":
		v.Kind = api.VariableBase64
	case "HEX":
		v.Kind = api.VariableHex
	}
	return v
}

// substitute interpolates like Docker Compose, except that an unset variable becomes a placeholder instead of "",
// and so does a credential. inner has the variables of an included file.
func (l *loader) substitute(text string, inner template.Mapping) (string, error) {
	l.substituted = text
	if !strings.Contains(text, "$") {
		return text, nil
	}
	if !l.budget.interpolate(text) {
		return "", l.budget.err
	}
	lookup := func(name string) (string, bool) {
		if value, ok := l.lookupMarked(name); ok {
			return value, true
		}
		value, ok := inner(name)
		return l.remember(name, cmp.Or(l.includedMarks[[2]string{name, value}], value)), ok
	}
	text = strings.ReplaceAll(text, ":?${SERVICE_", ":-${SERVICE_") // Coolify proposes the generated value
	text = variableRE().ReplaceAllStringFunc(text, func(use string) string {
		names := plainVariables(use)
		if len(names) == 0 {
			return use
		}
		_, ofTemplate := l.templateEnv[names[0]] // a template leaves empty what the user must fill in
		if value, ok := lookup(names[0]); ok && (value != "" || !ofTemplate || !strings.Contains(use, ":?")) {
			return use
		}
		if value, ok := l.defaults[names[0]]; ok {
			return l.expand(value)
		}
		return "${" + unsetPrefix + names[0] + "}"
	})
	var err error
	l.substituted, err = template.SubstituteWithOptions(text, lookup, template.WithoutLogging)
	return l.tracer.conceal(l.emptied(l.substituted)), err
}

// shareDefaults makes a variable's default apply to all of its uses, if the file is one of Coolify's templates.
func (l *loader) shareDefaults(d *document) {
	if !slices.ContainsFunc(plainVariables(d.text), randomRE().MatchString) {
		return
	}
	for _, m := range slices.Backward(defaultRE().FindAllStringSubmatch(d.text, -1)) {
		l.defaults[m[1]] = m[2]
	}
}

// parseEnv parses an env file into env, within the budget. outer has the variables that take precedence over those.
func (l *loader) parseEnv(path, text string, env map[string]string, outer dotenv.LookupFn) error {
	// Between double quotes, escapes can spell the start of a variable.
	if !l.budget.interpolate(strings.NewReplacer(`\\`, "__", `\$`, "$$", `\0044`, "$", `\0173`, "{").Replace(text)) {
		return l.budget.err
	}
	err := dotenv.ParseWithFormat(strings.NewReader(text), "", env, func(name string) (string, bool) {
		if value, ok := outer(name); ok {
			return value, true
		}
		value, ok := env[name]
		return l.trace(name, value), ok
	}, dotenv.DotEnv)
	if err == nil {
		return nil
	}
	where, _, _ := strings.Cut(cmp.Or(errors.Unwrap(err), err).Error(), ":") // the rest may quote a value
	if !strings.HasPrefix(where, "line ") {
		where = "a quote or a variable"
	}
	return invalid("%s is not a valid env file", l.shown(path)).Because("%s is malformed", where).WithHint("write each line as KEY=value")
}

// readEnv parses a file of variables, in which earlier ones and the project's can be used. The values have marks.
func (l *loader) readEnv(path string, earlier map[string]string) (map[string]string, error) {
	text, err := l.readText(path)
	if err != nil {
		return nil, err
	}
	env, unset := map[string]string{}, map[string]bool{}
	lookup := func(name string) (string, bool) {
		if value, ok := l.lookupMarked(name); ok {
			return value, true
		}
		value, ok := earlier[name]
		unset[name] = !ok
		return l.trace(name, value), ok
	}
	if err := l.parseEnv(path, text, env, lookup); err != nil {
		return nil, err
	}
	marked, err := l.markUnset(path, text, func(name string) bool { _, own := env[name]; return unset[name] && !own })
	if err == nil && marked != text {
		clear(env)
		err = l.parseEnv(path, marked, env, lookup)
	}
	if err != nil {
		return nil, err
	}
	for name, value := range env {
		env[name] = l.expand(value)
	}
	return env, nil
}

// envKey returns a variable of the service's environment that has value, and adds it if necessary.
func (s *service) envKey(name, value string) string {
	if cluster.ValidateConfigKey(name) != nil {
		name = "VAR_" + name
	}
	for old, set := s.out.Env[name]; set && old.Reveal() != value; old, set = s.out.Env[name] {
		name += "_"
	}
	s.out.Env[name] = cluster.Redacted(value)
	return name
}

// collectVariables lists the placeholders that the service's environment, build arguments and files use.
func (s *service) collectVariables() {
	var names []string
	for _, value := range s.out.Env {
		names = append(names, cluster.References(value.Reveal())...)
	}
	for _, value := range cmp.Or(s.out.Build, &api.ServiceBuild{}).Args {
		names = append(names, cluster.References(value.Reveal())...)
	}
	for _, f := range s.out.Files {
		names = append(names, cluster.References(string(f.Content))...)
	}
	for _, name := range names {
		if v, known := s.variables[name]; known {
			v.Optional = s.AllowUnset && s.optional(name)
			s.out.Variables[name] = v
		}
	}
}
