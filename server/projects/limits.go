package projects

import (
	"strings"

	"paas/api"
	"paas/cluster"
)

// A request can come from any client, so the limits of package compose do not protect the server.
const (
	// maxReferences limits the uses of variables that the server fills in, and maxExpandedBytes what they add.
	maxReferences    = 20_000
	maxExpandedBytes = 32 << 20
	// maxListed limits each list of a service. Steps compare their entries pairwise.
	maxListed = 500
)

// checkSize refuses a project whose plan would take much time or memory.
func checkSize(in api.Project) error {
	refused := cluster.Invalid("project", "the project is too complex").WithDetails("simplify it, or split it", "paas help compose")
	references, expanded := 0, 0
	for _, s := range in.Services {
		if max(len(s.Mounts), len(s.Files), len(s.Links), len(s.Networks), len(s.Domains), len(s.Paths), len(s.Ports)) > maxListed {
			return refused.Because("service %s has more than %d mounts, files, links, networks, domains or ports", s.Name, maxListed)
		}
		if s.Declaration != nil && len(s.Declaration.CopiedDirs) > cluster.MaxFiles {
			return refused.Because("service %s mounts more than %d directories", s.Name, cluster.MaxFiles)
		}
		var texts []string
		for _, value := range s.Env {
			texts = append(texts, value.Reveal())
		}
		if s.Build != nil {
			for _, value := range s.Build.Args {
				texts = append(texts, value.Reveal())
			}
		}
		for _, f := range s.Files {
			texts = append(texts, string(f.Content))
		}
		for _, text := range texts {
			if references += strings.Count(text, strings.TrimSuffix(cluster.Reference(""), "}")); references > maxReferences {
				return refused.Because("it uses variables more than %d times", maxReferences)
			}
			for _, name := range cluster.References(text) {
				expanded += len(s.Variables[name].Value)
			}
		}
	}
	if expanded > maxExpandedBytes {
		return refused.Because("its variables expand to more than %d MiB", maxExpandedBytes>>20)
	}
	return nil
}
