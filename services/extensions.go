package services

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// Extension is software that is installed on top of an official image. {version} stands for the service's version.
type Extension struct {
	// Aliases are other common names of it.
	Aliases []string
	// Package is its Debian package.
	Package string
	// Setup is a line of shell that runs after the installation.
	Setup string
}

// WithExtensions returns s with further extensions, which may be given by their aliases. An unknown one is an error of
// KindInvalid.
func (r *Recipe) WithExtensions(s cluster.Service, names []string) (cluster.Service, error) {
	known := slices.Sorted(maps.Keys(r.Extensions))
	var found []string
	for _, name := range names {
		if len(known) == 0 {
			return s, cluster.Invalid("service_kind", "%s has no extensions", r.Kind).WithoutFlag("extensions")
		}
		name = strings.ToLower(name)
		i := slices.IndexFunc(known, func(k string) bool { return k == name || slices.Contains(r.Extensions[k].Aliases, name) })
		if i < 0 {
			return s, cluster.Invalid("service_kind", "paas cannot install the extension %.40q", name).
				WithHint("choose from: " + strings.Join(known, ", ") + "; bundled extensions need only CREATE EXTENSION")
		}
		found = append(found, known[i])
	}
	return s.WithExtensions(found...)
}

// Dockerfile returns the Dockerfile of an image with the extensions of s.
func (r *Recipe) Dockerfile(s cluster.Service) (string, error) {
	var packages, setup string
	for _, name := range s.Extensions {
		e, ok := r.Extensions[name]
		if !ok {
			return "", cluster.Conflict("service", "this version of paas cannot install the extension %s", name).
				WithFix("upgrade the servers", "paas cluster upgrade")
		}
		packages += " " + e.Package
		setup += "RUN " + strings.TrimSpace(e.Setup) + "\n"
	}
	return strings.ReplaceAll(fmt.Sprintf(`FROM %s
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io%s \
 && rm -rf /var/lib/apt/lists/*
%s`, r.Image, packages, setup), "{version}", s.Version), nil
}

// ExtensionsOf returns the extensions that the image of a service's release has.
func ExtensionsOf(s cluster.Service, release *cluster.Release) []string {
	if list := option(release.Processes[s.Process()], extensionsOption); list != "" {
		return strings.Split(list, ",")
	}
	return nil
}

// MissingExtensions returns the extensions of s that a release lacks, as after a failed rollout.
func MissingExtensions(s cluster.Service, release *cluster.Release) []string {
	installed := ExtensionsOf(s, release)
	return slices.DeleteFunc(slices.Clone(s.Extensions), func(name string) bool { return slices.Contains(installed, name) })
}
