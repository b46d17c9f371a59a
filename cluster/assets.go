package cluster

import (
	"path"
	"slices"
	"strings"
)

// NoAssets is the Rollout.Assets that keeps no files.
const NoAssets = "none"

// ValidateAssets checks a Rollout.Assets.
func ValidateAssets(dir string) error {
	if dir != "" && (len(dir) > 255 || !printableASCII(dir) || path.Clean("/"+dir) == "/" || strings.ContainsAny(dir, `*\`) ||
		slices.Contains(strings.Split(dir, "/"), "..")) {
		return Invalid("assets", "assets %s is not valid", Quote(dir)).
			Because(`it must be a directory of the image that has only assets, such as "public/assets", or %q`, NoAssets).
			WithFix("see the examples", "paas help deploying")
	}
	return nil
}
