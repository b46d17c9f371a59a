package recipe

import (
	"slices"
	"strings"

	"paas/cluster"
)

// support lists the first version of a package that works on each release of its language, as "RELEASE=VERSION". For a
// compiled package, that is the first with binaries for the release.
type support struct{ name, since string }

var (
	pythonSupport = []support{
		{"django", "3.10=3.2.9 3.11=4.1.3 3.12=4.2.8 3.13=5.1.3 3.14=5.2.8"},
		{"flask", "3.10=1.1 3.14=2.3.3"},
		{"werkzeug", "3.14=2.3.5"},
		{"jinja2", "3.10=2.11"},
		{"gunicorn", "3.12=21"}, // it needs pkg_resources, which a virtual environment no longer has
		{"sqlalchemy", "3.13=2.0.31 3.14=2.0.41"},
		{"pydantic", "3.12=1.10.17 3.13=2.8 3.14=2.12"},
		{"psycopg2", "3.11=2.9.5 3.13=2.9.10"},
		{"psycopg2-binary", "3.9=2.8.6 3.11=2.9.5 3.13=2.9.10"},
		{"psycopg-binary", "3.12=3.1.12 3.13=3.2.2 3.14=3.2.10"},
		{"asyncpg", "3.11=0.27 3.12=0.29 3.13=0.30 3.14=0.31"},
		{"greenlet", "3.10=1.1 3.11=1.1.3 3.12=3 3.13=3.1 3.14=3.2.3"},
		{"uvloop", "3.11=0.17 3.12=0.18 3.13=0.21 3.14=0.22"},
		{"aiohttp", "3.11=3.8.2 3.12=3.9 3.13=3.10.5 3.14=3.13"},
		{"cffi", "3.13=1.17 3.14=2"},
		{"pyyaml", "3.10=3,!=5.4.0,!=5.4.1 3.12=6.0.1"},
		{"lxml", "3.11=4.9.1 3.12=4.9.3 3.13=5.3 3.14=6.0.1"},
		{"pillow", "3.10=8.3.2 3.11=9.2 3.12=10 3.13=10.4 3.14=11.3"},
		{"numpy", "3.9=1.19.3 3.10=1.21.3 3.11=1.23.2 3.12=1.26 3.13=2.1 3.14=2.3.2"},
		{"pandas", "3.9=1.1.3 3.10=1.3.4 3.11=1.5 3.12=2.1.1 3.13=2.2.3 3.14=2.3.3"},
		{"scipy", "3.10=1.7.2 3.11=1.9.2 3.12=1.11.2 3.13=1.14.1 3.14=1.16.1"},
		{"scikit-learn", "3.10=1.0.1 3.11=1.1.3 3.12=1.3.1 3.13=1.5.2 3.14=1.7.2"},
	}
	rubySupport = []support{
		{"railties", "3.0=6.0.3 3.1=6.1.5 3.4=7.1"},
		{"nokogiri", "3.1=1.13 3.2=1.14 3.3=1.16 3.4=1.18"},
	}
	nodeSupport = []support{
		{"better-sqlite3", "19=8 21=9.1 23=11.5 24=11.10 25=12.5 26=12.10"},
		{"node-sass", "15=5 16=6 17=7 18=8 20=9 21=10"},
		{"playwright", "26=1.60"}, // the installer of its browser hangs
	}
	// md4Support has the tools whose webpack hashes with MD4, which Node 17 and later allow only with an option.
	md4Support = []support{{"webpack", "17=4.47"}, {"react-scripts", "17=5"}, {"@vue/cli-service", "17=5"}, {"@rails/webpacker", "17=6"},
		{"laravel-mix", "17=6"}, {"@angular/cli", "17=13"}, {"next", "17=11.1.3"}, {"nuxt", "17=2.16"}, {"gatsby", "17=4"}}
	// jwaSupport counts even as an indirect dependency, because jsonwebtoken loads it. It used SlowBuffer.
	jwaSupport = support{"jwa", "25=1.4.2,!=2.0.0"}
)

// suit returns the best release that the app allows, and on which its packages work. It returns chosen if there is none.
// versions returns the versions of a package that the app installs.
func (r releases) suit(chosen Release, packages []support, versions func(name string) []string) Release {
	allowed, limit := append([]string{chosen.Version}, chosen.alternatives...), ""
	for _, p := range packages {
		for _, version := range versions(p.name) {
			rest := slices.DeleteFunc(slices.Clone(allowed), func(release string) bool { return !p.works(version, release) })
			if len(rest) == 0 {
				continue
			}
			if rest[0] != allowed[0] {
				limit = p.name + " " + strings.TrimSuffix(version, latestMinor)
			}
			allowed = rest
		}
	}
	if limit == "" {
		return chosen
	}
	older := r.release(slices.IndexFunc(r.lines, func(l line) bool { return l.version == allowed[0] }))
	older.alternatives, older.limit = allowed[1:], limit
	return older
}

func (p support) works(version, release string) bool {
	for pair := range strings.FieldsSeq(p.since) {
		from, first, _ := strings.Cut(pair, "=")
		if inRange(release, ">="+from) && !inRange(version, ">="+first) {
			return false
		}
	}
	return true
}

// pythonPinRE matches a version or a lower bound in requirements.txt, pyproject.toml or a lock file other than Pipenv's.
var pythonPinRE = cluster.Pattern(`([a-z][\w.-]*)(?:(?:\[[\w, -]*\])? *(?:=|([>~]))= *|"\nversion = ")(\d+(?:\.\d+){0,2})(\.\*| *;)?`)

// suitPython is suit for the text of a Python app's dependencies.
func (s source) suitPython(chosen Release, packages string) Release {
	if s.settings.Legacy || len(chosen.alternatives) == 0 {
		return chosen
	}
	for _, lock := range []string{"pdm.lock", "poetry.lock", "uv.lock"} {
		if text := s.lockText(lock); text != "" {
			packages = text
		}
	}
	pins, least := map[string][]string{}, map[string]string{}
	for _, m := range pythonPinRE().FindAllStringSubmatch(strings.ToLower(packages), -1) {
		least[m[1]] = m[3]
		if m[2]+m[4] == "" { // exact, and not only for some releases
			pins[strings.ReplaceAll(m[1], "_", "-")] = []string{m[3]} // of several, a lock file has the newest last
		}
	}
	if inRange(least["setuptools"], "< 81") { // it provides pkg_resources
		delete(pins, "gunicorn")
	}
	for _, oldest := range [][3]string{{"django", "5", "3.10"}, {"django", "6", "3.12"}, {"numpy", "2.1", "3.10"}, {"numpy", "2.3", "3.11"}} {
		if inRange(least[oldest[0]], ">="+oldest[1]) {
			chosen.alternatives = slices.DeleteFunc(slices.Clone(chosen.alternatives), func(v string) bool { return inRange(v, "<"+oldest[2]) })
		}
	}
	return pythonReleases.suit(chosen, pythonSupport, func(name string) []string { return pins[name] })
}

// suitNode is suit for a package, where s has the lock file.
func (s source) suitNode(chosen Release, p packageJSON) Release {
	if s.settings.Legacy || len(chosen.alternatives) == 0 {
		return chosen
	}
	packages, lock := slices.Concat(nodeSupport, md4Support), s.lockText(toolOf(s, p).lock)
	build := strings.Join(p.linesOf("npm run build"), " ")
	packages = slices.DeleteFunc(packages, func(p support) bool { return p.name == "webpack" && !strings.Contains(build, p.name) })
	if strings.Contains(build+s.text(".npmrc"), "openssl-legacy-provider") {
		packages = slices.Clone(nodeSupport) // Node 16 rejects that option
	}
	return nodeReleases.suit(chosen, append(packages, jwaSupport), func(name string) []string {
		if name == jwaSupport.name {
			return lockedVersions(lock, name)
		}
		return p.installed(lock, name)
	})
}

// latestMinor follows a major version to stand for its newest release.
const latestMinor = ".999"

var simpleRangeRE = cluster.Pattern(`^[~^]?\d+\.\d+\.\d+$`)

// installed returns the version of a direct dependency. Without a lock file, it assumes the newest in a simple range.
func (p packageJSON) installed(lock, name string) []string {
	for _, list := range []map[string]any{p.Dependencies, p.DevDependencies} {
		switch wanted, _ := list[name].(string); {
		case wanted != "" && lock != "":
			return slices.DeleteFunc(lockedVersions(lock, name), func(v string) bool { return !inRange(v, wanted) })
		case simpleRangeRE().MatchString(wanted) && wanted[0] == '^':
			major, _, _ := strings.Cut(wanted[1:], ".")
			return []string{major + latestMinor}
		case simpleRangeRE().MatchString(wanted):
			return []string{versionRE().FindString(wanted)}
		}
	}
	return nil
}

// lockedVersionRE matches what follows the name of a package in the lock file of npm, of Yarn, and of pnpm or Bun.
var lockedVersionRE = cluster.Pattern(`^(?:": \{\s*"version": "|@.*:\n\s+version:? "?|[@/])(\d+\.\d+\.\d+)`)

// maxLockedVersions limits the work for a lock file.
const maxLockedVersions = 20

// lockedVersions returns the versions of a package in a lock file of Node.
func lockedVersions(lock, name string) (versions []string) {
	for len(versions) < maxLockedVersions {
		before, after, found := strings.Cut(lock, name)
		lock = after
		if !found {
			break
		}
		if !hasEnding(before, []string{`"`, "\n", "  ", " /", "node_modules/", " '"}) {
			continue
		}
		if version := firstMatch(lockedVersionRE(), after[:min(len(after), 300)]); version != "" {
			versions = append(versions, version)
		}
	}
	return versions
}
