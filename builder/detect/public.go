package detect

import (
	"slices"
	"strings"
)

// publicPrefixes are the name prefixes of variables that bundlers embed in pages.
var publicPrefixes = []string{"NEXT_PUBLIC_", "VITE_", "REACT_APP_", "NUXT_PUBLIC_", "PUBLIC_", "GATSBY_", "VUE_APP_",
	"EXPO_PUBLIC_"}

// Public reports whether the value of a variable is embedded in pages, where every visitor can read it.
func Public(name string) bool {
	return slices.ContainsFunc(publicPrefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}
