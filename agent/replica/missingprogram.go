package replica

import (
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

var (
	// notFoundRE captures the program in the errors of runc, and of ash, dash and bash.
	notFoundRE = cluster.Pattern(`exec: \\?"([^"\\]+)\\?": (?:executable file not found|stat )|` +
		`sh: (?:(?:line )?[0-9]+: )?(\S+): (?:command )?not found`)
	// fallbackRE matches a shell command that may pass although one of its programs fails.
	fallbackRE = cluster.Pattern(`\|\||;|\n`)
	orExitRE   = cluster.Pattern(`\|\|\s*(exit [0-9]+|false)\s*;?\s*$`)
)

// lacksProgram reports whether the output of a failed check shows that it can never pass. That is not certain if the
// check has an alternative, if the program is one of the app's own files, or if the start command may install it.
func lacksProgram(output string, check, start []string) bool {
	m := notFoundRE().FindStringSubmatch(output)
	if m == nil {
		return false
	}
	program := m[1] + m[2]
	if m[2] != "" && fallbackRE().MatchString(orExitRE().ReplaceAllString(strings.TrimSpace(strings.Join(check, " ")), "")) {
		return false
	}
	dir, _ := path.Split(program)
	installs := slices.ContainsFunc(strings.Fields(strings.Join(start, " ")), func(word string) bool {
		return word == "install" || word == "apk"
	})
	return slices.Contains([]string{"", "/bin/", "/usr/bin/", "/sbin/", "/usr/sbin/"}, dir) && !installs &&
		strings.Contains(strings.Join(check, " "), program)
}
