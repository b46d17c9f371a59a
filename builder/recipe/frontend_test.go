package recipe

import (
	"testing"

	"paas/internal/testutil/fixture"
)

func TestCommentsInAConfigFileHaveNoEffect(t *testing.T) {
	for config, want := range map[string]string{
		"{output: 'export'}":                                        "out",
		"{\n// output: 'export'\n}":                                 "",
		"{a: 1, // output: 'export'\n}":                             "",
		"{/* it's off:\noutput: 'export' */}":                       "",
		"{url: 'https://example.com', output: 'export'}":            "out",
		"{a: \"src/*\", output: 'export', b: \"**/x\"}":             "out",
		"{a: `\nhttps://example.com`, output: 'export'}":            "out",
		"{a: /https:\\/\\//, output: 'export'}":                     "out",
		"{/* distDir: 'a' */ output: 'export', distDir: 'b' /* */}": "b",
	} {
		src := source{FS: fixture.FS(map[string]string{"next.config.js": "module.exports = " + config})}
		if got := (framework{dependency: "next"}).configured(src, packageJSON{}).output; got != want {
			t.Errorf("%s: got the output folder %q, want %q", config, got, want)
		}
	}
}

func TestAngularOutputFollowsTheBuilderAndTheFlag(t *testing.T) {
	for _, c := range []struct{ builder, outputPath, flag, want string }{
		{"application", `"dist/a"`, "", "dist/a/browser"},
		{"application", `"dist/a"`, "www", "www/browser"},
		{"application", `{"base": "dist/a", "browser": ""}`, "", "dist/a"},
		{"application", `{"base": "dist/a", "browser": ""}`, "www", "www/browser"},
		{"browser", `"dist/a"`, "", "dist/a"},
		{"browser", `"dist/a"`, "www", "www"},
		{"browser-esbuild", `"dist/a"`, "www", "www"},
	} {
		text := `{"projects": {"shop": {"architect": {"build": {"builder": "@angular-devkit/build-angular:` + c.builder +
			`", "options": {"outputPath": ` + c.outputPath + `}}}}}}`
		if got := angularOutput(text, c.flag); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
