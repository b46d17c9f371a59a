package site

import (
	"strings"
	"testing"
)

func TestHashedAssetsAreRecognized(t *testing.T) {
	for want, names := range map[bool]string{
		true: "assets/app-3f9a1c7e.js index-BkTqxzaQ.js.br index-B-T_xzaQ.css _astro/a.CzN1_x2B.css 1.3f2a9c1b.chunk.js " +
			"chunks/Bx3kQ9aZ.js logo.3f2a9c1b.svg _next/static/x/_buildManifest.js",
		false: "app.js sw.js my-calendar.js Calendar.js offer-3f9a1c7e.pdf a-3f9a1c7e.html photo-20260102.jpg app-3f9a1c7e.js.map",
	} {
		for name := range strings.FieldsSeq(names) {
			if IsHashedAsset(name) != want {
				t.Errorf("%s: want %t", name, want)
			}
		}
	}
}
