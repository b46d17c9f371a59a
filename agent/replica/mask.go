package replica

import (
	"net/url"
	"slices"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
)

// minMaskedLength is the length from which any value is treated as a secret. Passwords and referenced values are masked
// at any length.
const minMaskedLength = 6

// passwordRE matches the password of a URL, and a password parameter as in JDBC URLs and connection strings.
var passwordRE = cluster.Pattern(`://[^\s:/@]*:([^\s/]+)@|(?i:password|pwd)=([^\s&;"']+)`)

// secretsOf returns the strings of an assignment that must not appear in the state.
func secretsOf(a *mesh.Assignment) []string {
	all := referencedValues(a)
	add := func(text string) {
		if text = strings.TrimSpace(text); len(text) >= minMaskedLength {
			all = append(all, text)
		}
	}
	for name, value := range a.Env {
		if cluster.ReservedConfigKey(name) {
			continue
		}
		all = append(all, passwordsIn(value.Reveal())...)
		for line := range strings.Lines(value.Reveal()) {
			add(line)
		}
		add(value.Reveal())
	}
	for _, f := range a.Files {
		content := string(f.Content)
		all = append(all, passwordsIn(content)...)
		for line := range strings.Lines(content) {
			add(line)
			// The value of a setting, in formats such as INI, YAML, JSON, redis.conf and .pgpass.
			line = strings.TrimSpace(line)
			for _, i := range []int{strings.IndexAny(line, "=: \t"), strings.LastIndexAny(line, "=: \t")} {
				add(strings.Trim(line[i+1:], "=: \t\"',;"))
			}
		}
		add(content)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// passwordsIn returns the passwords in text, both as they are written and percent-decoded.
func passwordsIn(text string) (all []string) {
	for _, m := range passwordRE().FindAllStringSubmatch(text, -1) {
		password := m[1] + m[2]
		all = append(all, password)
		if decoded, err := url.PathUnescape(password); err == nil {
			all = append(all, decoded)
		}
	}
	return all
}

// referencedValues returns the values of the variables that the commands of a refer to.
func referencedValues(a *mesh.Assignment) (values []string) {
	words := slices.Concat(a.Process.Command, a.Process.Check.Command)
	if a.Run != nil {
		words = append(words, a.Run.Command...)
	}
	for _, name := range cluster.References(strings.Join(words, " ")) {
		if value := a.Env[name].Reveal(); value != "" {
			values = append(values, value)
		}
	}
	return values
}

// maskReferences masks the referenced values in an error of Docker, which may quote the command.
func (r *replica) maskReferences(text string) string {
	return mask(text, referencedValues(new(r.assignment())), len(text))
}

// cutSecret returns the offset of a secret that was cut off at checkOutputBytes, or else len(output).
func cutSecret(output string, secrets []string) int {
	first := len(output)
	if len(output) < checkOutputBytes {
		return first
	}
	for _, secret := range secrets {
		for i := max(0, len(output)-len(secret)); i < first; i++ {
			if strings.HasPrefix(secret, output[i:]) {
				first = i
			}
		}
	}
	return first
}

// mask replaces the secrets in text, which may overlap, and everything from the offset tail on. No secret may be empty.
func mask(text string, secrets []string, tail int) string {
	ends := make([]int, len(text)+1) // of the longest secret that starts at each offset
	ends[tail] = len(text)
	for _, secret := range secrets {
		for i := 0; ; i++ {
			n := strings.Index(text[i:], secret)
			if n < 0 {
				break
			}
			i += n
			ends[i] = max(ends[i], i+len(secret))
		}
	}
	var out strings.Builder
	end := 0
	for i := range len(text) {
		if i >= end && ends[i] > 0 {
			out.WriteString(cluster.Redacted("").String())
		}
		if end = max(end, ends[i]); i >= end {
			out.WriteByte(text[i])
		}
	}
	return out.String()
}
