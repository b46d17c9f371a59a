package recipe

// debianImage runs compiled apps. It is the release that the images of Go, Rust and Elixir are based on.
const debianImage = "debian:trixie-slim"

// bases returns the official images of the chosen release, followed by the language's other releases as fallbacks for a
// host that cannot reach a registry. With compilers, the build images are full images instead of slim.
func (r releases) bases(chosen Release, image string, compilers bool) []Base {
	versions := []string{chosen.Version}
	for _, l := range r.lines {
		if l.version != chosen.Version {
			versions = append(versions, l.version)
		}
	}
	bases := make([]Base, 0, len(versions))
	for _, v := range versions {
		b := Base{Build: image + ":" + v + "-slim", Run: image + ":" + v + "-slim"}
		if compilers {
			b.Build = image + ":" + v
		}
		bases = append(bases, b)
	}
	return bases
}
