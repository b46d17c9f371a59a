package compose

import (
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/tree"

	"paas/builder/detect"
	"paas/cluster"
)

// A secret is enclosed in marks when its variable is read, and keeps them through env files and interpolation. The key
// that receives the text then decides. An encrypted key gets the value, a command gets a reference to an encrypted
// variable, and any other key gets a placeholder instead of a credential, for which it is refused.

// concealedPrefix starts the name in the placeholder of a credential.
const concealedPrefix = "secret."

var (
	// secretRE matches the names of variables that may be secret, and credentialRE those that leave no doubt. The first
	// alone is no reason for a refusal, because it also matches KEYCLOAK_VERSION and REGISTRY_URL.
	secretRE     = cluster.Pattern(`(?i)PASS|PWD|SECRET|TOKEN|KEY|SALT|AUTH|CREDENTIAL|URL|URI|DSN`)
	credentialRE = cluster.Pattern(`(?i)(PASS(WORD|WD|PHRASE)|(^|_)PASS|_PWD|SECRET|TOKEN|SALT|CREDENTIALS?|` +
		`(ACCESS|API|APP|AUTH|ENCRYPTION|LICENSE|MASTER|PRIVATE|SECRET|SIGNING)_?KEY(_BASE)?)(_?[0-9]+)?$`)
	loginURLRE = cluster.Pattern(`://[^/@:\s]*:[^/@\s]+@`)
)

// origin is the variable that a piece of text comes from. The zero value stands for text that is not secret.
type origin struct {
	name, value string
	credential  bool
}

// tracer writes and reads marks. A mark is the prefix, the index of the origin of the text that follows, and "x". It has
// only letters and digits, so that parsers take it for a part of a word.
type tracer struct {
	prefix  string
	origins []origin
	indexes map[origin]int
}

func newTracer() *tracer {
	return &tracer{prefix: "m" + rand.Text()[:12], origins: []origin{{}}, indexes: map[origin]int{}}
}

// mark returns the value of o between marks.
func (t *tracer) mark(o origin) string {
	if o.value == "" { // ${A:-default} must see that
		return ""
	}
	if t.indexes[o] == 0 {
		t.indexes[o], t.origins = len(t.origins), append(t.origins, o)
	}
	return t.prefix + strconv.Itoa(t.indexes[o]) + "x" + o.value + t.prefix + "0x"
}

// span is text with one origin.
type span struct {
	text string
	origin
}

// spans splits text at its marks. The first span has the origin first.
func (t *tracer) spans(text string, first origin) []span {
	parts := strings.Split(text, t.prefix)
	all := []span{{parts[0], first}}
	for _, part := range parts[1:] {
		number, rest, _ := strings.Cut(part, "x")
		i, _ := strconv.Atoi(number) // mark wrote it
		all = append(all, span{rest, t.origins[i]})
	}
	return all
}

func joinSpans(all []span) string {
	var b strings.Builder
	for _, s := range all {
		b.WriteString(s.text)
	}
	return b.String()
}

// reveal returns text without its marks.
func (t *tracer) reveal(text string) string { return joinSpans(t.spans(text, origin{})) }

// conceal returns text without its marks, and with placeholders for its credentials.
func (t *tracer) conceal(text string) string {
	all := t.spans(text, origin{})
	for i, s := range all {
		if s.credential {
			all[i].text = cluster.Reference(concealedPrefix + s.name)
		}
	}
	return joinSpans(all)
}

// trace marks the value of a variable if it is secret. Any other value keeps the marks of the secrets that it has.
func (l *loader) trace(name, marked string) string {
	if l.budget.err != nil {
		return ""
	}
	parts := l.tracer.spans(marked, origin{})
	o := origin{name: nonWordRE().ReplaceAllString(name, "_"), value: joinSpans(parts)}
	value := l.emptied(o.value)
	if o.credential = l.isCredential(name, value); !o.credential && !mayBeSecret(name, value) && !l.isStored(name) {
		return l.expand(marked)
	}
	o.credential = o.credential || slices.ContainsFunc(parts, func(s span) bool { return s.credential })
	return l.expand(l.tracer.mark(o))
}

// isStored reports whether the value of a variable comes from encrypted storage.
func (l *loader) isStored(name string) bool {
	if !l.SecretLookup {
		return false
	}
	_, stored := l.Lookup(name)
	return stored
}

// minSecretBytes is the length from which a secret is searched for in other text.
const minSecretBytes = 4

func mayBeSecret(name, value string) bool {
	return secretRE().MatchString(name) && len(value) >= minSecretBytes && cluster.References(value) == nil
}

// isCredential reports whether a variable is certainly secret. A switch or the path of a file is not, whatever its name.
func (l *loader) isCredential(name, value string) bool {
	if !credentialRE().MatchString(name) && !l.secretSources[name] {
		return strings.Contains(value, "@") && loginURLRE().MatchString(value) && cluster.References(value) == nil
	}
	return !among("true false yes no on off 0 1", strings.ToLower(value)) &&
		(l.isolated || !strings.ContainsAny(value, `./\`) || !l.isFile(resolve(l.root, value)))
}

// findSecretSources records the variables that provide the top-level secrets of d.
func (l *loader) findSecretSources(d *document) {
	for _, root := range d.roots {
		for _, secret := range entries(child(root, "secrets")) {
			if variable := child(secret.value, "environment"); variable != nil {
				l.secretSources[variable.Value] = true
			}
		}
	}
}

// routeSecrets lets the keys that can hold secrets receive them. compose-go does not tell substitute the key of a value,
// but it calls the cast of that key next.
func (l *loader) routeSecrets(o *interpolation.Options) {
	o.Substitute, o.TypeCastMapping = l.substitute, maps.Clone(o.TypeCastMapping)
	route := func(prefix, keys string, cast interpolation.Cast) {
		for key := range strings.FieldsSeq(keys) {
			o.TypeCastMapping[tree.Path(prefix+key)] = cast
		}
	}
	const service = "*.*." // or a job
	reveal := func(string) (any, error) { return l.tracer.reveal(l.substituted), nil }
	route(service, "environment.*", reveal)
	route(service, "build.args.*", func(string) (any, error) { return l.emptied(l.tracer.reveal(l.substituted)), nil })
	route("configs.*.", "content", reveal)
	route(service, "command entrypoint", l.deferCommand(splitLikeCompose))
	route(service, "x-paas.release x-paas.check.command", l.deferCommand(func(line string) ([]string, error) { return detect.Argv(line), nil }))
	route(service, "command.[] entrypoint.[] healthcheck.test healthcheck.test.[] x-paas.release.[]",
		l.deferCommand(func(word string) ([]string, error) { return []string{word}, nil }))
	route("", "name volumes.*.name volumes.*.x-paas.*", func(text string) (any, error) {
		if names := concealedVariables(text); names != nil {
			return nil, errors.New(exposure(names[0]))
		}
		return text, nil
	})
}

// concealedVariables returns the credentials that text has placeholders for.
func concealedVariables(text string) (names []string) {
	for _, name := range slices.Compact(cluster.References(text)) {
		if name, concealed := strings.CutPrefix(name, concealedPrefix); concealed {
			names = append(names, name)
		}
	}
	return names
}

func exposure(name string) string {
	return "variable " + name + " holds a secret, and this key is stored or shown in plain text"
}

// refuseCredentials refuses a key that is not encrypted if it uses a credential.
func (s *service) refuseCredentials(key, text string) {
	for _, name := range concealedVariables(text) {
		s.refuse(key+":"+name, "use it in environment, a command, a config or build.args; if it is not secret, rename the variable",
			"%s", exposure(name))
	}
}
