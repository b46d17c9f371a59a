package access

import (
	"bytes"
	"slices"
	"strings"

	"paas/cluster/urlpath"
)

// searchedAgentBytes limits the work for one request. A client that hides its name further back could as well omit it.
const searchedAgentBytes = 512

func (r *Rules) compileDenied() {
	for _, text := range r.source.DenyAgents {
		r.agents = append(r.agents, []byte(strings.ToLower(text)))
	}
	for _, prefix := range r.source.DenyPaths {
		r.paths = append(r.paths, strings.ToLower(prefix))
	}
}

func (r *Rules) deniesAgent(agent []byte) bool {
	var room [searchedAgentBytes]byte
	lower := room[:copy(room[:], agent)]
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] = c + 'a' - 'A'
		} else if c < ' ' || c > '~' {
			lower[i] = '?' // as in the request log
		}
	}
	return slices.ContainsFunc(r.agents, func(text []byte) bool { return bytes.Contains(lower, text) })
}

// DeniesPath reports whether an app could take a percent-encoded path for a denied one.
func (r *Rules) DeniesPath(path string) bool {
	folded := urlpath.Fold(path)
	return slices.ContainsFunc(r.paths, func(prefix string) bool { return urlpath.HasPrefix(folded, prefix) }) ||
		len(r.paths) > 0 && urlpath.Ambiguous(path)
}
