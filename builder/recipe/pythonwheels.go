package recipe

import (
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// WheelsFile is the file of the image of RenderWheelSearch that BestPython reads.
const WheelsFile = "/wheels.txt"

// oldestSearched is the oldest Python that paas chooses for an app's wheels.
const oldestSearched = "3.8"

// wheelSearch finds the version of Python for which an app's pinned packages have wheels.
type wheelSearch struct {
	versions []string // that the app allows, best first
	// lock is the text of a lock file, which names the wheels itself. Otherwise uv resolves the requirements.
	lock string
	// list is a command that writes the requirements to generatedRequirements.
	list string
	// pinned is set if the app fixes the version of a package.
	pinned bool
}

// planWheels prepares the search, and applies the result of an earlier one unless the source rules that out.
func (p *pythonApp) planWheels(src source, chosen Release, packages string) Release {
	versions := slices.DeleteFunc(append([]string{chosen.Version}, chosen.alternatives...), func(v string) bool {
		return !inRange(v, ">="+oldestSearched+", <="+chosen.Version)
	})
	if len(versions) < 2 || p.tool.lock+p.tool.list == "" {
		return chosen
	}
	p.wheels = &wheelSearch{versions: versions, list: p.tool.list, pinned: p.tool.lock != "" || exactPinRE().MatchString(packages)}
	if p.tool.lock != "" {
		p.wheels.lock = src.lockText(p.tool.lock)
	}
	i := slices.Index(versions, src.settings.Observed.Python)
	if i <= 0 {
		return chosen
	}
	older := pythonReleases.release(slices.IndexFunc(pythonReleases.lines, func(l line) bool { return l.version == versions[i] }))
	older.limit, older.alternatives = "which its packages have wheels, as observed", slices.Clone(versions[:i])
	slices.Reverse(older.alternatives) // the nearest first
	return older
}

// SearchesWheels reports whether the app leaves its version of Python to paas, and has packages that can decide it.
func (r *Recipe) SearchesWheels() bool { return r.python != nil && r.python.wheels != nil }

var exactPinRE = cluster.Pattern(`(?m)^\s*"?[\w.\[\],-]+ *== *\d`)

// PinsPackages reports whether SearchesWheels, and the app fixes the version of a package.
func (r *Recipe) PinsPackages() bool { return r.SearchesWheels() && r.python.wheels.pinned }

// RenderWheelSearch returns the Dockerfile of an image with a WheelsFile. Its text is "" if a lock file has the facts.
func (r *Recipe) RenderWheelSearch(o Options) Rendering {
	p, d := r.python, &dockerfile{Options: o}
	if p.wheels.list == "" {
		return Rendering{}
	}
	d.from(o.Base.Build, "")
	d.run(toolInstallation(uvSetup), pipCache)
	d.line("WORKDIR /app")
	if len(p.tool.files) > 0 {
		d.line("COPY %s ./", strings.Join(p.tool.files, " "))
	} else {
		d.line("COPY . .")
	}
	const count = `import sys; print(sys.argv[1], sum("wheels = " not in p and "sdist = " in p for p in open("/tmp/pylock.toml").read().split("[[packages]]")))`
	d.install(quietScript("Looking for a Python for which the packages have wheels", p.wheels.list+" && for v in "+strings.Join(p.wheels.versions, " ")+
		"; do rm -f /tmp/pylock.toml; \\\n    timeout 120 /uv/bin/uv pip compile -q --no-python-downloads --python-version $v -o /tmp/pylock.toml - <"+generatedRequirements+
		" \\\n    && python -c '"+count+"' $v; done >"+WheelsFile+"; true"), p.tool.registries, uvCache)
	d.line(`CMD ["true"]`)
	return d.rendering()
}

// BestPython returns the newest version for which the fewest packages have to be compiled, or "" if none resolves. found is the
// text of WheelsFile. first is set if the app would get that version anyway.
func (r *Recipe) BestPython(found string) (version string, first bool) {
	w := r.python.wheels
	missing := w.missingInLock()
	for line := range strings.Lines(found) {
		v, count, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, err := strconv.Atoi(count); err == nil {
			missing[v] = n
		}
	}
	for _, v := range w.versions {
		if n, ok := missing[v]; ok && (version == "" || n < missing[version]) {
			version = v
		}
	}
	return version, version == w.versions[0]
}

// linuxWheelRE finds the minor version and the ABI in the name of a compiled wheel.
var linuxWheelRE = cluster.Pattern(`-cp3(\d+)-(abi3|cp3\d+m?)-manylinux`)

// missingInLock counts for each version the packages of the lock file that have wheels only for others.
func (w *wheelSearch) missingInLock() map[string]int {
	missing := map[string]int{}
	if w.lock == "" {
		return missing
	}
	wheels := map[string][][]string{} // a package is listed once for each of its versions
	for block := range strings.SplitSeq(w.lock, "[[package]]") {
		name := lockedNameRE().FindString(block)
		wheels[name] = append(wheels[name], linuxWheelRE().FindAllStringSubmatch(block, -1)...)
	}
	for _, v := range w.versions {
		missing[v] = 0
		for _, all := range wheels {
			fits := func(m []string) bool { return "3."+m[1] == v || m[2] == "abi3" && inRange(v, ">=3."+m[1]) }
			if len(all) > 0 && !slices.ContainsFunc(all, fits) {
				missing[v]++
			}
		}
	}
	return missing
}

// Installs reports whether s is the step that installs an app's dependencies.
func (s Step) Installs() bool { return s.Title == installTitle }

var playwrightPinRE = cluster.Pattern(`(?i)\bplaywright(?: *[=~]= *|"\nversion = ")(\d+\.\d+)`)

// suitPlaywright returns the images of Debian 12 for a Playwright that asks for fonts which Debian 13 lacks.
func suitPlaywright(bases []Base, chosen Release, packages string) []Base {
	if !inRange(firstMatch(playwrightPinRE(), packages), "< 1.55") || inRange(chosen.Version, "< 3.9") { // older ones are Debian 12 at most
		return bases
	}
	for i, b := range bases {
		bases[i] = Base{Build: b.Build + "-bookworm", Run: b.Run + "-bookworm"}
	}
	return bases
}
