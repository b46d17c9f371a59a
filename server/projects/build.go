package projects

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/builder"
	"paas/cluster"
)

// buildOptions returns the options of a service's build and their digest, which covers the addresses in its arguments.
// Both are zero for a service without a build.
func (p *pass) buildOptions(s *service) (_ *builder.Service, digest string, err error) {
	b := s.Build
	if b == nil {
		return nil, "", nil
	}
	o := &builder.Service{Dockerfile: b.Dockerfile, Inline: b.Inline, Target: b.Target, Args: map[string]string{},
		Secrets: map[string]cluster.Redacted{}}
	for id, content := range b.Secrets {
		o.Secrets[id] = cluster.Redacted(content)
	}
	digest = fmt.Sprintf("%.64s", b.Digest)
	addresses := map[string]cluster.Redacted{}
	for _, arg := range slices.Sorted(maps.Keys(b.Args)) {
		for _, name := range cluster.References(b.Args[arg].Reveal()) {
			v, known := s.Variables[name]
			if !known {
				continue
			}
			if v.Kind != api.VariableURL && v.Kind != api.VariableHost {
				return nil, "", cluster.Invalid("variable_unset", "variable %.60s is not the address of a service", name).
					WithHint("check its name, or set it in .env")
			}
			if addresses[name], err = p.address(s, v); err != nil {
				return nil, "", err
			}
			digest = fmt.Sprintf("%x", sha256.Sum256([]byte(digest+addresses[name].Reveal())))
			o.Addressed = append(o.Addressed, arg)
		}
		o.Args[arg] = cluster.ExpandReferences(b.Args[arg].Reveal(), addresses)
	}
	return o, digest, nil
}

// storedDigest returns the form of a build's digest that a release keeps. It is a MAC, because a plain hash would let a
// reader of the state guess secret build arguments. It stays plain below cluster.LevelOrigins, where a server would take
// the MAC for a change, and rebuild.
func (p *pass) storedDigest(digest string) string {
	if digest == "" || !p.st.Supports(cluster.LevelOrigins) {
		return digest
	}
	mac := p.Sealer.NewMAC()
	_, _ = fmt.Fprintf(mac, "build digest %q", digest) // hashes never fail
	return fmt.Sprintf("%x", mac.Sum(nil))
}

// builtFrom reports whether a release was built from the source with one of the digests. Older releases store the plain
// digest instead of its MAC.
func (p *pass) builtFrom(r *cluster.Release, digest, former string) bool {
	matches := func(d string) bool { return r.SourceDigest == d || r.SourceDigest == p.storedDigest(d) }
	return matches(digest) || former != "" && matches(former)
}
