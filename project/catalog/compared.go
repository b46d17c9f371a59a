package catalog

import (
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"paas/api"
)

//go:embed compared.txt
var comparisons string

// digest identifies the files that a template's plan depends on.
func digest(t *api.Template) string {
	parts := []string{t.Compose}
	for _, name := range slices.Sorted(maps.Keys(t.Files)) {
		parts = append(parts, name, t.Files[name])
	}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:16])
}

// comparedWith returns api.Template.Compared. It ignores the template's name, so that no other content inherits a result.
func comparedWith(t *api.Template) string {
	_, rest, _ := strings.Cut(comparisons, "\n"+digest(t)+" ")
	switch month, _, _ := strings.Cut(rest, " "); month {
	case "":
		return ""
	case "undated":
		return "undated parts of its image's source"
	default:
		return "its image's source of " + month
	}
}
