package source

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"

	"paas/builder/detect"
	"paas/cluster"
)

// InlineDockerfile is the name under which a Dockerfile that is not in the tree is added to it.
const InlineDockerfile = ".inline.Dockerfile"

// Dockerfile makes an Upload follow Docker's ignore file instead of .gitignore. There are two exceptions, which keep local
// secrets out of images. Without such a file, a path that Git ignores is sent only if a COPY would find nothing else.
// And one that looks like a secret is sent only if the Dockerfile has its exact name.
type Dockerfile struct {
	// Path is "" if the Dockerfile is not in the tree. Ignore is then the text of its own ignore file, if it has one.
	Path   string
	Ignore *string
	// Copied is the result of detect.CopiedPaths.
	Copied []string
	// Secrets are paths that count as secret whatever their names.
	Secrets []string
	// NamedOnly makes the first exception apply even with an ignore file, so that existing images gain no files.
	NamedOnly bool
}

type dockerFilter struct {
	ignore  *patternmatcher.PatternMatcher
	parents map[string]patternmatcher.MatchInfo
	// keep has the files that the builder itself reads. wanted is the part of copied that overrides .gitignore.
	keep, copied, wanted, secrets []string
}

// filter reads the ignore file of d, and adds it to t if it is not in the tree.
func (d *Dockerfile) filter(t *Context) (*dockerFilter, error) {
	fsys := t.root.FS()
	file, text, err := ignoreText(fsys, d.Path)
	if err != nil {
		return nil, err
	}
	if d.Ignore != nil {
		file, text = InlineDockerfile+DockerIgnoreFile, *d.Ignore+"\n"+InlineDockerfile+"*\n"
		t.Add(file, []byte(text))
	}
	f := &dockerFilter{parents: map[string]patternmatcher.MatchInfo{}, copied: d.Copied, wanted: d.Copied, secrets: d.Secrets,
		keep: append(linkChain(fsys, d.Path), linkChain(fsys, file)...)}
	if d.NamedOnly || d.Ignore == nil && !detect.Exists(fsys, file) {
		f.wanted = slices.DeleteFunc(slices.Clone(d.Copied), func(pattern string) bool {
			matches, _ := fs.Glob(fsys, pattern) // the build reports a malformed pattern
			return len(matches) == 0 || slices.ContainsFunc(matches, func(name string) bool { return IgnoredBy(fsys, name) == "" })
		})
	}
	f.ignore, err = parseDockerIgnore(file, text, Spec{Dir: "."})
	return f, err
}

// linkChain returns name and the files to which it links.
func linkChain(fsys fs.FS, name string) (chain []string) {
	const maxLinks = 8 // as in os.Root
	for range maxLinks {
		chain = append(chain, name)
		target, err := fs.ReadLink(fsys, name)
		if err != nil {
			break
		}
		name = path.Join(path.Dir(name), target)
	}
	return chain
}

func (f *dockerFilter) excludes(name string) bool {
	out, _ := excluded(f.ignore, f.parents, name) // the build reports a malformed pattern
	return out
}

// mayReinclude reports whether an excluded folder can have files that are sent. Others may not even be readable.
func (f *dockerFilter) mayReinclude(dir string) bool {
	return leadsTo(f.keep, dir) || slices.ContainsFunc(f.ignore.Patterns(), func(p *patternmatcher.Pattern) bool {
		return p.Exclusion() && (strings.Contains(p.String(), "**") || leadsTo([]string{filepath.ToSlash(p.String())}, dir))
	})
}

// covers reports whether a pattern matches name or one of its parents.
func covers(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return p == "." || strings.Count(p, "/") <= strings.Count(name, "/") && sameStart(p, name)
	})
}

// leadsTo reports whether a pattern can match something below dir.
func leadsTo(patterns []string, dir string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return strings.Count(p, "/") > strings.Count(dir, "/") && sameStart(p, dir) })
}

// sameStart reports whether a pattern matches name in all elements that both have.
func sameStart(pattern, name string) bool {
	p, n := strings.Split(pattern, "/"), strings.Split(name, "/")
	common := min(len(p), len(n))
	return slices.EqualFunc(p[:common], n[:common], func(p, n string) bool { ok, _ := path.Match(p, n); return ok })
}

var (
	secretNameRE = cluster.Pattern(`(?i)^(\.env.*|\.(npmrc|netrc|pypirc|pgpass|htpasswd|git-credentials|ssh|aws|kube|gnupg|terraform)|` +
		`id_(rsa|dsa|ecdsa|ed25519).*|auth\.json|wp-config\.php|local_settings\.py|database\.yml|\.?(secret|credential)s?|` +
		`.*(secret|credential|password|token|service.?account|\.local|\.override).*\.(json|ya?ml|toml|ini|txt|properties)|` +
		`.*\.(env|pem|key|p12|pfx|jks|keystore|tfvars|tfstate(\.backup)?|sqlite3?|db|dump))$`)
	dependencyRE = cluster.Pattern(`(^|/)(node_modules|vendor|site-packages)/`)
)

// looksSecret reports whether a path is likely to hold credentials or local data.
func (f *dockerFilter) looksSecret(name string) bool {
	return slices.Contains(f.secrets, name) || !dependencyRE().MatchString(name) && secretNameRE().MatchString(path.Base(name))
}
