package compose

import (
	"cmp"
	"errors"
	"maps"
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
	secretRE   = cluster.Pattern(`(?i)PASS|PWD|SECRET|TOKEN|KEY|SALT|AUTH|CREDENTIAL|URL|URI|DSN`)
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

// lookup returns the value of a variable: from the environment, from an env file, from a template, or a placeholder.
func (l *loader) lookup(name string) (string, bool) {
	if name, unset := strings.CutPrefix(name, unsetPrefix); unset {
		l.variables[name] = api.ServiceVariable{Kind: api.VariableUnset}
		return cluster.Reference(name), true
	}
	value, ok := l.Lookup(name)
	if !ok {
		value, ok = l.env[name]
	}
	switch {
	case randomRE().MatchString(name) && (!ok || value != "" && cluster.References(value) == nil):
		v := randomVariable(name)
		v.Value = cluster.Redacted(value)
		l.variables[name] = v
	case ok:
		return l.remember(name, l.expand(value)), true
	case addressRE().MatchString(name), databaseRE().MatchString(name):
		if _, known := l.variables[name]; !known {
			l.variables[name] = api.ServiceVariable{} // resolveAddresses completes it
		}
	default:
		return "", false
	}
	return cluster.Reference(name), true
}

// remember records the value of a variable whose name looks secret, and returns it.
func (l *loader) remember(name, value string) string {
	if secretRE().MatchString(name) && len(value) >= 4 && cluster.References(value) == nil {
		l.secrets[name] = value
	}
	return value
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

// substitute interpolates like Docker Compose, except that an unset variable becomes a placeholder instead of "".
// inner has the variables of an included file.
func (l *loader) substitute(text string, inner template.Mapping) (string, error) {
	if !strings.Contains(text, "$") {
		return text, nil
	}
	if !l.budget.interpolate(text) {
		return "", l.budget.err
	}
	lookup := func(name string) (string, bool) {
		if value, ok := l.lookup(name); ok {
			return value, true
		}
		value, ok := inner(name)
		return l.remember(name, l.expand(value)), ok
	}
	text = variableRE().ReplaceAllStringFunc(text, func(use string) string {
		names := plainVariables(use)
		if len(names) == 0 {
			return use
		}
		if _, ok := lookup(names[0]); ok {
			return use
		}
		if value, ok := l.defaults[names[0]]; ok {
			return l.expand(value)
		}
		return "${" + unsetPrefix + names[0] + "}"
	})
	return template.SubstituteWithOptions(text, lookup, template.WithoutLogging)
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

// parseEnv parses an env file within the budget. outer has the variables that take precedence over the file's own.
func (l *loader) parseEnv(text string, outer dotenv.LookupFn) (map[string]string, error) {
	// Between double quotes, escapes can spell the start of a variable.
	if !l.budget.interpolate(strings.NewReplacer(`\\`, "__", `\$`, "$$", `\0044`, "$", `\0173`, "{").Replace(text)) {
		return nil, l.budget.err
	}
	env := map[string]string{}
	return env, dotenv.ParseWithFormat(strings.NewReader(text), "", env, func(name string) (string, bool) {
		if value, ok := outer(name); ok {
			return value, true
		}
		value, ok := env[name]
		return l.expand(value), ok
	}, dotenv.DotEnv)
}

// readEnv parses a file of variables, in which earlier ones and the project's can be used.
func (l *loader) readEnv(path string, earlier map[string]string) (map[string]string, error) {
	text, err := l.readText(path)
	if err != nil {
		return nil, err
	}
	unset := map[string]bool{}
	env, err := l.parseEnv(text, func(name string) (string, bool) {
		if value, ok := l.lookup(name); ok {
			return value, true
		}
		value, ok := earlier[name]
		unset[name] = !ok
		return l.expand(value), ok
	})
	for name, value := range env {
		env[name] = l.expand(value)
	}
	if err != nil { // its text may quote a value
		where, _, _ := strings.Cut(cmp.Or(errors.Unwrap(err), err).Error(), ":")
		if !strings.HasPrefix(where, "line ") {
			where = "a quote or a variable"
		}
		return nil, invalid("%s is not a valid env file", l.shown(path)).Because("%s is malformed", where).WithHint("write each line as KEY=value")
	}
	for i, line := range strings.Split(text, "\n") {
		_, value, _ := strings.Cut(line, "=")
		if strings.HasPrefix(strings.TrimSpace(line), "#") || strings.HasPrefix(strings.TrimSpace(value), "'") {
			continue
		}
		if slices.ContainsFunc(plainVariables(value), func(name string) bool { _, own := env[name]; return unset[name] && !own }) {
			// The name is not shown, because it may be a part of a password.
			return nil, invalid("%s line %d uses a variable that is not set", l.shown(path), i+1).
				WithHint("set the variable, or put the value in single quotes to keep its $")
		}
	}
	return env, nil
}

// hide replaces the values of secret variables in a command with placeholders, because commands are stored and shown
// in plain text. It adds those variables to the service's environment, from which the node fills them in.
func (s *service) hide(command []string) []string {
	names := slices.SortedFunc(maps.Keys(s.secrets), func(a, b string) int {
		return cmp.Or(len(s.secrets[b])-len(s.secrets[a]), cmp.Compare(a, b))
	})
	command = slices.Clone(command)
	for i, arg := range command {
		var pairs []string
		for _, name := range cluster.References(arg) {
			if _, known := s.variables[name]; known {
				pairs = append(pairs, cluster.Reference(name), cluster.Reference(s.envKey(name, cluster.Reference(name))))
			}
		}
		for _, name := range names {
			if value := s.secrets[name]; strings.Contains(arg, value) && s.commandsUse(name) {
				pairs = append(pairs, value, cluster.Reference(s.envKey(name, value)))
			}
		}
		command[i] = strings.NewReplacer(pairs...).Replace(arg)
	}
	return command
}

// commandsUse reports whether one of the service's commands names a variable in the file.
func (s *service) commandsUse(name string) bool {
	for _, definition := range s.definitions(s.name) {
		for _, key := range []string{"command", "entrypoint", "healthcheck", "x-paas"} {
			if n := child(definition.value, key); n != nil && (mentions(n, "$"+name) || mentions(n, "${"+name)) {
				return true
			}
		}
	}
	return false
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

// collectVariables lists the placeholders that the service's environment and files use.
func (s *service) collectVariables() {
	var names []string
	for _, value := range s.out.Env {
		names = append(names, cluster.References(value.Reveal())...)
	}
	for _, f := range s.out.Files {
		names = append(names, cluster.References(string(f.Content))...)
	}
	for _, name := range names {
		if v, known := s.variables[name]; known {
			s.out.Variables[name] = v
		}
	}
}
