package recipe

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"paas/builder/detect"
	"paas/cluster"
)

// system is what an app asks of the operating system, in any language.
type system struct {
	packages []string // from the Aptfile and paas.toml; installed for the build and for the app
	optional []string // those of packages that only the Aptfile has
	profiles []string // .profile and .profile.d, where they exist
	dir      string   // has them in the context
}

// readSystem reads the app's system packages and profile scripts.
func readSystem(src source) (s system, warnings []string, err error) {
	if s.packages, warnings, err = src.settings.Packages(src); err != nil {
		return s, nil, err
	}
	s.optional = slices.DeleteFunc(slices.Clone(s.packages), func(name string) bool {
		return slices.Contains(src.settings.Manifest.Build.Packages, name)
	})
	scripts, _ := fs.Glob(src, ".profile.d/*.sh") // the pattern is valid
	for _, file := range append([]string{".profile"}, scripts...) {
		switch name, _, _ := strings.Cut(file, "/"); {
		case !detect.IsFile(src, file):
		case src.excludes(file):
			warnings = append(warnings, excludedWarning(file))
		case !slices.Contains(s.profiles, name):
			s.profiles = append(s.profiles, name)
		}
	}
	return s, warnings, nil
}

// excludes reports whether .dockerignore keeps a file out of the build context. An invalid .dockerignore is reported
// when the context is listed.
func (s source) excludes(file string) bool { return s.ignored()(file) }

// ignored returns excludes for many files.
func (s source) ignored() func(file string) bool {
	patterns, unread := ignorefile.ReadAll(strings.NewReader(s.text(".dockerignore")))
	matcher, invalid := patternmatcher.New(patterns)
	return func(file string) bool {
		if unread != nil || invalid != nil {
			return false
		}
		excluded, err := matcher.MatchesOrParentMatches(file)
		return err == nil && excluded
	}
}

// excludedWarning returns the warning about a file that would apply if .dockerignore did not exclude it.
func excludedWarning(file string) string {
	return file + ` is ignored because .dockerignore excludes it: to use it, add the line "!` + file + `"`
}

// explain adds the build log's lines about s to a recipe.
func (s system) explain(r *Recipe) {
	if len(s.packages) > 0 {
		r.Notes = append(r.Notes, "system packages: "+strings.Join(s.packages, ", "))
	}
	for _, name := range s.profiles {
		if r.Site {
			r.Warnings = append(r.Warnings, name+" is ignored because a static site runs no process of the app")
		} else {
			r.Notes = append(r.Notes, name+" is loaded before each process starts")
		}
	}
}

// packagesStep returns the command that installs Debian packages.
func packagesStep(names []string) string {
	return "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends " +
		strings.Join(names, " ") + " && rm -rf /var/lib/apt/lists/*"
}

// fromWithPackages begins a stage, and installs the given packages and the app's own.
func (d *dockerfile) fromWithPackages(image, name string, packages ...string) {
	d.from(image, name)
	packages = slices.Clone(packages)
	for _, name := range d.system.packages {
		if !slices.Contains(d.system.optional, name) {
			packages = append(packages, name)
		}
	}
	slices.Sort(packages)
	packages = slices.Compact(packages)
	if len(d.system.optional) > 0 {
		packages = append(packages, ifAvailable(d.system.optional))
	}
	switch {
	case slices.Equal(packages, []string{certificates}): // the app has asked for nothing
		d.run(housekeeping("Installing CA certificates", packagesStep(packages)))
	case len(packages) > 0:
		d.run(quietScript("Installing system packages", packagesStep(packages)))
	}
}

// ifAvailable returns a shell expansion with those packages that can be installed, which warns of the others. An Aptfile
// is written for Heroku's Ubuntu, and the app may not need all of it.
func ifAvailable(names []string) string {
	return "\\\n    $(for p in " + strings.Join(names, " ") + `; do apt-get install -s $p >/dev/null 2>&1 && echo $p \
      || echo "warning: $p of the Aptfile is skipped: the base image has no such package" >&2; done)`
}

// lastStage begins the stage that the app runs in. It drops the base image's entrypoint and command: Node's entrypoint
// takes a mistyped command for a script, and Deno's is a second init.
func (d *dockerfile) lastStage(image string, packages ...string) {
	d.fromWithPackages(image, "", packages...)
	if !d.loadProfiles() {
		d.line("ENTRYPOINT []")
	}
}

// loadProfiles writes an entrypoint that loads the app's profile scripts in Heroku's order. It reports whether the app
// has any.
func (d *dockerfile) loadProfiles() bool {
	if len(d.system.profiles) == 0 {
		return false
	}
	d.run(housekeeping("Adding the loader of .profile",
		`printf '%s\n' '#!/bin/bash' 'for f in /app/.profile.d/*.sh /app/.profile; do [ ! -f "$f" ] || . "$f"; done' 'exec "$@"'`+
			" \\\n    >"+detect.ProfileEntrypoint+" && chmod 755 "+detect.ProfileEntrypoint))
	for _, name := range d.system.profiles {
		d.line("COPY %s /app/%s", path.Join(d.system.dir, name), name)
	}
	d.line("ENTRYPOINT %s", jsonArray([]string{detect.ProfileEntrypoint}))
	return true
}

// libraryList is the file in which a build stage lists the Debian packages that its binaries link.
const libraryList = "/libraries/runtime-packages"

// listLibraries writes a step that lists the packages of the shared libraries which the binaries in dirs link. Libraries
// outside /lib and /usr/lib come with the language or the app. A library's package may know it under either prefix.
func (d *dockerfile) listLibraries(dirs ...string) {
	d.run(housekeeping("Listing shared libraries", "mkdir -p "+path.Dir(libraryList)+" && find "+strings.Join(dirs, " ")+
		` -type f \( -name '*.so' -o -name '*.so.*' -o -name '*.node' -o -perm -u+x \) -print0 \
    | LC_ALL=C xargs -0r grep -lZ '^.ELF' | xargs -0r ldd 2>/dev/null \
    | awk '$2 == "=>" && $3 ~ "^(/usr)?/lib/" { print $3 }' | sort -u | xargs -r readlink -f | sed -E 's,^(/usr)?/,*/,' \
    | xargs -r dpkg-query -S | sed -n 's/^\([^ :,]*\)[:,].*/\1/p' | sort -u >`+libraryList))
}

// installLibraries writes the steps that install the listed packages which the image lacks. The list rarely changes, so
// the layer is reused. withAny are packages that are needed as soon as the app has any binary.
func (d *dockerfile) installLibraries(stage string, withAny ...string) {
	d.line("COPY --from=%s %s /var/lib/", stage, libraryList)
	file := "/var/lib/" + path.Base(libraryList)
	list := "cat " + file
	if len(withAny) > 0 {
		list = "sed '1i " + strings.Join(withAny, " ") + "' " + file
	}
	d.installMissing("$(" + list + ")")
}

// installMissing writes a step that installs those of the packages which the image lacks. The app did not ask for them
// and may run without them, so a failure is only a warning: old images have no package archive any more.
func (d *dockerfile) installMissing(packages string) {
	if d.Retry != "" {
		d.line("ARG PACKAGE_RETRY=%s", d.Retry)
	}
	d.run(housekeeping("Installing shared libraries",
		`set -- $(for p in `+packages+`; do dpkg-query -Wf '${Status}' $p 2>/dev/null | grep -q ' installed' || echo $p; done) \
    && if [ $# -gt 0 ]; then `+packagesStep([]string{`"$@"`})+` \
      || echo "warning: cannot install $*: if the app needs them, use a newer version of its language or check the network" >&2; fi`))
}

// lacksPackagesRE matches the warning of installMissing, but not the command that prints it.
var lacksPackagesRE = cluster.Pattern(`warning: cannot install [a-z0-9]`)

// LacksPackages reports whether a build's output shows that optional packages could not be installed.
func LacksPackages(output string) bool { return lacksPackagesRE().MatchString(output) }
