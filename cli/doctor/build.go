//go:build linux

package doctor

import (
	"runtime/debug"
	"slices"

	"paas/cli/display"
)

func usesCgo() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"})
}

// judgeBuild reports what a plain "go build" lacks.
func judgeBuild(siteServer, cgo bool) (out []display.Finding) {
	const do = "build it again with: make install"
	if !siteServer {
		out = append(out, display.Warning("build", do,
			"this build lacks the static file server, so static sites have a 10 times larger image and use more memory"))
	}
	if cgo {
		out = append(out, display.Warning("build", do,
			"this build uses cgo, so it may not run on hosts with another C library"))
	}
	return out
}
