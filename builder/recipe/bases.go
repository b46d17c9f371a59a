package recipe

// debianImage runs compiled apps. It is the release that the images of Go, Rust and Elixir are based on.
const debianImage = "debian:trixie-slim"

// bases returns the official images of a release, followed by those of the other releases that the app allows, as
// fallbacks for a host that cannot reach a registry. With compilers, the build images are full images instead of slim.
func (r Release) bases(image string, compilers bool) []Base {
	versions := append([]string{r.Version}, r.alternatives...)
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
