package recipe

import (
	"testing"

	"paas/internal/testutil/fixture"
)

func TestCommentsInAConfigFileHaveNoEffect(t *testing.T) {
	for config, want := range map[string]string{
		"{output: 'export'}":                                          "out",
		"{\n// output: 'export'\n}":                                   "",
		"{a: 1, // output: 'export'\n}":                               "",
		"{/* it's off:\noutput: 'export' */}":                         "",
		"{url: 'https://example.com', output: 'export'}":              "out",
		"{a: \"src/*\", output: 'export', b: \"**/x\"}":               "out",
		"{a: `\nhttps://example.com`, output: 'export'}":              "out",
		"{a: /https:\\/\\//, output: 'export'}":                       "out",
		"{/* distDir: 'a' */ output: 'export', distDir: 'b' /* */}":   "b",
		"{a: `${b ? `ws://c` : ''}\n`,\n// output: 'export'\nd: `e`}": "",
	} {
		src := source{FS: fixture.FS(map[string]string{"next.config.js": "module.exports = " + config})}
		if got := (framework{dependency: "next"}).configured(src, packageJSON{}).output; got != want {
			t.Errorf("%s: got the output folder %q, want %q", config, got, want)
		}
	}
}

func TestAngularOutputFollowsTheBuilderAndTheScript(t *testing.T) {
	for _, c := range []struct{ builder, outputPath, arguments, want string }{
		{"application", `"dist/a"`, "", "dist/a/browser"},
		{"application", `"dist/a"`, "--output-path www", "www/browser"},
		{"application", `"dist/a"`, "--output-path www && mv www/browser/* www", "www"},
		{"application", `{"base": "dist/a", "browser": ""}`, "", "dist/a"},
		{"application", `{"base": "dist/a", "browser": ""}`, "--output-path www", "www/browser"},
		{"browser", `"dist/a"`, "", "dist/a"},
		{"browser", `"dist/a"`, "--output-path www", "www"},
		{"browser-esbuild", `"dist/a"`, "--output-path=www", "www"},
	} {
		workspace := `{"projects": {"shop": {"architect": {"build": {"builder": "@angular-devkit/build-angular:` + c.builder +
			`", "options": {"outputPath": ` + c.outputPath + `}}}}}}`
		src := source{FS: fixture.FS(map[string]string{"angular.json": workspace})}
		p := packageJSON{Scripts: map[string]string{"build": "ng build " + c.arguments}}
		if got := (framework{dependency: "@angular/core"}).configured(src, p).output; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
