package recipe

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"testing"

	"github.com/BurntSushi/toml"
)

// versionedTrees returns an app for each known release of each language, and for each tool with an image of its own.
func versionedTrees() []tree {
	apps := languageTrees()
	all := slices.Collect(maps.Values(apps))
	add := func(r releases, files tree, name, before, after string) {
		for _, l := range r.lines {
			t := maps.Clone(files)
			t[name] = before + l.version + after
			all = append(all, t)
		}
	}
	add(nodeReleases, apps["node"], ".nvmrc", "", "")
	add(pythonReleases, apps["python"], ".python-version", "", "")
	add(rubyReleases, apps["ruby"], ".ruby-version", "", "")
	add(rubyReleases, apps["ruby"], "Gemfile", "ruby '", ".1'")
	add(elixirReleases, apps["elixir"], ".elixir-version", "", "")
	add(phpReleases, apps["php"], "composer.json", `{"require": {"ext-redis": "*", "php": "`, `.*"}}`)
	add(dotnetReleases, tree{}, "a.csproj", `<Project Sdk="Microsoft.NET.Sdk.Web"><PropertyGroup><TargetFramework>net`,
		"</TargetFramework></PropertyGroup></Project>")
	for _, files := range []tree{apps["java"], {"build.gradle": "plugins { application }"},
		{"pom.xml": springPom, "mvnw": "", ".mvn/wrapper/maven-wrapper.properties": ""}} {
		add(javaReleases, files, ".java-version", "", "")
	}
	return append(all, trees["site-vite"], trees["go-sqlite"])
}

func TestEveryImageIsInTheTable(t *testing.T) {
	var table struct{ Image []struct{ Tags []string } }
	if _, err := toml.DecodeFile("../../scripts/images.toml", &table); err != nil {
		t.Fatal(err)
	}
	var patterns []string
	for _, row := range table.Image {
		patterns = append(patterns, row.Tags...)
	}
	imageRE, images := regexp.MustCompile(`(?m)^(?:FROM |COPY --from=)(\S+:\S+)`), map[string]bool{}
	for _, files := range versionedTrees() {
		r := plan(t, files)
		for _, base := range r.Bases {
			for _, m := range imageRE.FindAllStringSubmatch(r.Dockerfile(Options{Base: base}), -1) {
				images[m[1]] = true
			}
		}
	}
	if len(images) < 100 {
		t.Errorf("found only %d images", len(images))
	}
	for image := range images {
		if !slices.ContainsFunc(patterns, func(pattern string) bool { ok, _ := path.Match(pattern, image); return ok }) {
			t.Errorf("%s is not in scripts/images.toml", image)
		}
	}
}
