package detect

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"paas/builder/plain"
	"paas/cluster"
)

// AptFile lists system packages, in the format of Heroku's apt buildpack.
const AptFile = "Aptfile"

// packageRE matches the name of a Debian package with an optional version. Apt would remove a package whose name ends
// with a dash.
var packageRE = cluster.Pattern(`^[a-z0-9][a-z0-9+.-]*[a-z0-9+](=[0-9][A-Za-z0-9.+:~-]*)?$`)

const packageHint = "use names from packages.debian.org, such as ffmpeg or libvips-dev"

func (t tomlTable) checkPackages(key string, names []string) {
	for _, name := range names {
		if !packageRE().MatchString(name) {
			t.failHint(key, packageHint, "invalid package name %s", plain.Quote(name))
		}
	}
}

// Packages returns the sorted system packages of paas.toml and the Aptfile, and a warning for each entry of the
// Aptfile that has no effect.
func (s Settings) Packages(fsys fs.FS) (names, warnings []string, err error) {
	data, _, err := ReadSmall(fsys, AptFile)
	if err != nil {
		return nil, nil, err
	}
	names = slices.Clone(s.Manifest.Build.Packages)
	for i, line := range strings.Split(string(data), "\n") {
		line, _, _ = strings.Cut(line, "#")
		if strings.Contains(line, "://") || strings.HasPrefix(strings.TrimSpace(line), ":repo:") {
			warnings = append(warnings, fmt.Sprintf("%s line %d is ignored: other repositories and .deb files need a Dockerfile",
				AptFile, i+1))
			continue
		}
		for _, name := range strings.Fields(line) {
			if !packageRE().MatchString(name) {
				warnings = append(warnings, fmt.Sprintf("%s line %d: %s is ignored because it is not a package name; %s",
					AptFile, i+1, plain.Quote(name), packageHint))
				continue
			}
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), warnings, nil
}
