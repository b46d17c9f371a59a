package web

import "testing"

// The budget for assets is 60 KB of script and 20 KB of styles.
func TestAssetsStaySmall(t *testing.T) {
	files, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]int{}
	for _, f := range files.files {
		sizes[f.media] += len(f.gzipped())
	}
	t.Log(sizes)
	if js, css := sizes[mediaOf("x.js")], sizes[mediaOf("x.css")]; js == 0 || js > 60<<10 || css == 0 || css > 20<<10 {
		t.Errorf("compressed: script %d bytes, styles %d", js, css)
	}
}
