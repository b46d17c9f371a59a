package detect

import (
	"cmp"
	"strings"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
)

// Procfile maps process types to the commands that start them.
type Procfile map[cluster.ProcessType]string

var procfileLineRE = cluster.Pattern(`^([A-Za-z0-9_-]+)\s*:\s*(.*)$`)

// typographicRE finds what word processors make of the quote or the dashes that a word begins
// with; quotedRE is where such signs are text.
var (
	typographicRE = cluster.Pattern("(?:^|[\\s=])([\u201c\u201d\u201e\u2018\u2019\u2013\u2014])\\S")
	quotedRE      = cluster.Pattern(`"[^"]*"|'[^']*'`)
)

// ParseProcfile reads a Procfile: one "type: command" per line, "#" and "//"
// comments, blank lines. One bad line makes all of it invalid, since half a
// Procfile (a merge marker, a lost line) is worse than none; so is an empty one.
// Errors are of KindBuildFailed and name the line.
func ParseProcfile(data []byte) (Procfile, error) {
	p, lines := Procfile{}, map[cluster.ProcessType]int{}
	text, err := plain.Commented(data)
	if err != nil {
		return nil, notText(ProcFile, err)
	}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") {
			continue
		}
		t, command, err := procfileLine(line, i+1)
		if err != nil {
			return nil, err
		}
		if first, twice := lines[t]; twice {
			return nil, FailedAt(ProcFile, i+1, "duplicate process type %q", string(t)).Because("the first is on line %d", first)
		}
		if len(p) == cluster.MaxProcessTypes {
			return nil, FailedAt(ProcFile, i+1, "too many process types").Because("the limit is %d", cluster.MaxProcessTypes).
				WithHint("split the app into several apps")
		}
		p[t], lines[t] = command, i+1
	}
	if len(p) == 0 {
		return nil, Failed(ProcFile, "the Procfile defines no processes").
			WithHint(`add a line such as "web: ./server", or remove the file`)
	}
	return p, nil
}

func procfileLine(line string, n int) (cluster.ProcessType, string, error) {
	m := procfileLineRE().FindStringSubmatch(line)
	if m == nil {
		return "", "", FailedAt(ProcFile, n, "%s is not a process definition", plain.Quote(line)).
			WithHint("use the form \"web: ./server --port $PORT\"")
	}
	t, command := cluster.ProcessType(m[1]), m[2]
	if err := validType(t); err != nil {
		return "", "", FailedAt(ProcFile, n, "%s", err.Message).Because("%s", err.Reason).WithHint(cmp.Or(err.Hint, typeHint))
	}
	if command == "" {
		return "", "", FailedAt(ProcFile, n, "process type %q has no command", string(t))
	}
	if mark := typographicRE().FindStringSubmatch(quotedRE().ReplaceAllString(command, "x")); mark != nil {
		return "", "", FailedAt(ProcFile, n, "the command of %q contains the typographic character %s", string(t), mark[1]).
			Because("the shell treats it as an ordinary character").WithHint("use plain quotes and dashes (\" ' --); to keep the " +
			"character, put it inside plain quotes")
	}
	if len(command) > schema.MaxCommandBytes || strings.ContainsRune(command, 0) {
		return "", "", FailedAt(ProcFile, n, "the command of %q is too long or contains a NUL byte", string(t)).
			Because("it has %d bytes; the limit is %d", len(command), schema.MaxCommandBytes)
	}
	return t, command, nil
}

// typeHint is for names that nothing is near to.
const typeHint = "use a name such as web or worker"

// validType is cluster's rule with a proposal for what is nearly right.
func validType(t cluster.ProcessType) *cluster.Error {
	err := t.Validate()
	if err == nil {
		return nil
	}
	e := Failed("process_type", "invalid process type %s", plain.Quote(string(t))).
		Because("a process type is 1 to 63 lowercase letters, digits and dashes, and starts with a letter")
	near := cluster.ProcessType(strings.Trim(strings.ReplaceAll(strings.ToLower(string(t)), "_", "-"), "-"))
	if near.Validate() == nil {
		e = e.WithHint("did you mean " + string(near) + "?")
	}
	return e
}

// services reports whether the file names a process that goes on running. One with the
// release command alone leaves it to the app's language what serves.
func (p Procfile) services() bool {
	for t := range p {
		if t != cluster.ProcessRelease {
			return true
		}
	}
	return false
}
