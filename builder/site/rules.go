package site

import (
	"errors"
	"io"
	"io/fs"
	"strings"
)

// The rule files at a site's root, in the format of Netlify and Cloudflare Pages. They are never served.
const (
	redirectsFile = "_redirects"
	headersFile   = "_headers"
)

const (
	// maxRulesBytes limits the size of each file, because the rules stay in memory.
	maxRulesBytes = 256 << 10
	// maxRuleBytes bounds a line, as Cloudflare does.
	maxRuleBytes = 2000
	// maxUnused limits the ineffective lines that are reported for one file.
	maxUnused = 20
)

// Unused is a line of _redirects or _headers that has no effect.
type Unused struct {
	File   string
	Line   int
	Reason string
}

// rules holds the content of both files. The zero value has no effect.
type rules struct {
	redirects []redirect
	headers   []headerBlock
}

// readRules reads both files, if they exist.
func readRules(fsys fs.FS) (rules, []Unused) {
	var r rules
	redirects := ruleLines{file: redirectsFile}
	redirects.read(fsys)
	r.redirects = parseRedirects(&redirects)
	headers := ruleLines{file: headersFile}
	headers.read(fsys)
	r.headers = parseHeaders(&headers)
	return r, append(redirects.unused, headers.unused...)
}

// ruleLines holds the lines of one file and the problems found in them.
type ruleLines struct {
	file, text string
	line       int // number of the current line, from 1
	unused     []Unused
}

// lineEnds converts the line ends of Windows and of classic Mac OS.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

func (l *ruleLines) read(fsys fs.FS) {
	f, err := fsys.Open(l.file)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		l.skip("cannot read it: " + err.Error())
		return
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxRulesBytes+1))
	if err != nil {
		l.skip("cannot read it: " + err.Error())
		return
	}
	l.text = lineEnds.Replace(strings.TrimPrefix(string(data), "\ufeff"))
	if len(data) > maxRulesBytes {
		l.text = l.text[:strings.LastIndexByte(l.text[:min(len(l.text), maxRulesBytes)], '\n')+1]
		l.line = strings.Count(l.text, "\n") + 1
		l.skip("the file exceeds 256 KiB; the remaining lines are ignored too")
		l.line = 0
	}
}

// skip records why the current line has no effect.
func (l *ruleLines) skip(reason string) {
	switch n := len(l.unused); {
	case n < maxUnused:
		l.unused = append(l.unused, Unused{l.file, l.line, reason})
	case n == maxUnused:
		l.unused = append(l.unused, Unused{l.file, l.line, "further ignored lines are not listed"})
	}
}

// each calls use with every trimmed line that is neither empty nor a comment.
func (l *ruleLines) each(use func(line string)) {
	for line := range strings.Lines(l.text) {
		l.line++
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case len(line) > maxRuleBytes:
			l.skip("it is longer than 2,000 characters")
		default:
			use(line)
		}
	}
}
