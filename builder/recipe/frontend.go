package recipe

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
)

// framework describes how apps with a certain dependency are built. An empty output means that the app runs a server.
type framework struct {
	dependency string
	name       string
	build      string // if there is no build script
	output     string // folder of the files that are served; "?" is looked for after the build
	// fallback is set if unknown paths get the index page, because the app routes on the client.
	fallback  bool
	start     string // of a server, if there is no start script
	adapter   string // a missing package that the build needs to produce a server
	replaced  string // the SvelteKit adapter in the app's config that the build replaces with adapter-node
	env       string // of the build, such as "A=1 "
	finish    string // a command that completes the build's output for the server
	serverEnv string // variables that the server needs, whichever command starts it
	docsTool  bool   // apps of other frameworks use it for their documentation
	bundler   bool   // servers also use it, for their assets
}

// frameworks are listed in the order of detection: frameworks that others build on come last. Output folders and
// commands match the versions of December 2026.
var frameworks = []framework{
	{dependency: "next", name: "Next.js", build: "next build", start: "next start"},
	{dependency: "nuxt", name: "Nuxt", build: "nuxt build", start: "node .output/server/index.mjs"},
	{dependency: "@react-router/dev", name: "React Router", build: "react-router build",
		start: "react-router-serve ./build/server/index.js"},
	{dependency: "@remix-run/dev", name: "Remix", build: "remix vite:build", start: "remix-serve ./build/server/index.js"},
	{dependency: "@sveltejs/kit", name: "SvelteKit", build: "vite build", start: "node build", serverEnv: svelteHeaders},
	{dependency: "@astrojs/node", name: "Astro", build: "astro build", start: "node dist/server/entry.mjs",
		serverEnv: "HOST=0.0.0.0"},
	{dependency: "@tanstack/react-start", name: "TanStack Start", build: "vite build", start: "node .output/server/index.mjs"},
	{dependency: "@nestjs/core", name: "NestJS", build: "nest build", start: "node dist/main.js", finish: nestMain},
	{dependency: "astro", name: "Astro", build: "astro build", output: "dist"},
	{dependency: "gatsby", name: "Gatsby", build: "gatsby build", output: "public"},
	{dependency: "@docusaurus/core", name: "Docusaurus", build: "docusaurus build", output: "build"},
	{dependency: "vitepress", name: "VitePress", build: "vitepress build docs", output: "docs/.vitepress/dist", docsTool: true},
	{dependency: "@11ty/eleventy", name: "Eleventy", build: "eleventy", output: "_site"},
	{dependency: "react-scripts", name: "Create React App", build: "react-scripts build", output: "build", fallback: true},
	{dependency: "@angular/core", name: "Angular", build: "ng build", output: "dist", fallback: true},
	{dependency: "@vue/cli-service", name: "Vue CLI", build: "vue-cli-service build", output: "dist", fallback: true},
	{dependency: "expo", name: "Expo", build: "expo export -p web", output: "dist", fallback: true},
	{dependency: "storybook", name: "Storybook", build: "storybook build", output: "storybook-static", docsTool: true},
	{dependency: "vite", name: "Vite", build: "vite build", output: "dist", fallback: true, bundler: true},
	{dependency: "parcel", name: "Parcel", build: "parcel build", output: "dist", fallback: true, bundler: true},
	{dependency: "webpack", name: "webpack", build: "webpack --mode production", output: "dist", fallback: true, bundler: true},
}

// serverPackages are HTTP server libraries. An app that depends on any of them is a server.
var serverPackages = []string{"express", "koa", "fastify", "hono", "@hapi/hapi", "restify", "polka", "h3", "elysia", "socket.io"}

var (
	// developmentRE matches start scripts that run a development server. Such a server builds pages on demand, needs
	// much memory and trusts its visitors.
	developmentRE = cluster.Pattern(`^((react-scripts|react-app-rewired|craco|expo|docusaurus|nest) start|(ng|vue-cli-service|webpack) serve|` +
		`(next|nuxt|nuxi|astro|remix|react-router|vitepress|storybook|vinxi|rsbuild|svelte-kit|quasar) dev|gatsby develop|` +
		`remix vite:dev|webpack-dev-server|live-server|lite-server|parcel (serve|\S+\.html))\b|` +
		`^(vite( dev| serve)?|next|nuxt|parcel)( -.*)?$|^(@11ty/)?eleventy .*--(serve|watch)\b`)
	// fileServerRE matches start scripts that only serve the build's output.
	fileServerRE = cluster.Pattern(`^(serve|http-server|sirv|vite preview|astro preview|gatsby serve|docusaurus serve|vitepress preview)( |$)`)
	// outDirRE finds the output folder in the settings of vite, astro and next.
	outDirRE       = cluster.Pattern(`\b(?:outDir|distDir|buildDirectory)\s*:\s*['"]([^'"]+)['"]`)
	outDirFlagRE   = cluster.Pattern(`--(?:outDir|output|dist-dir|output-path)[ =]([^\s'"]+)`)
	exportedNextRE = cluster.Pattern(`\boutput\s*:\s*['"]export['"]`)
	standaloneRE   = cluster.Pattern(`\boutput\s*:\s*['"]standalone['"]`)
	noServerRE     = cluster.Pattern(`\bssr\s*:\s*false\b`)
	// commentLineRE finds the comments that commentRE would miss after nested templates, which it cannot parse.
	commentLineRE = cluster.Pattern(`(?m)^\s*//.*$`)
	// commentRE matches a comment in JavaScript. Its first group matches the strings and escapes in which none begins.
	commentRE = cluster.Pattern(`("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\x60(?:\\.|[^\x60\\])*\x60|\\.)|//.*|/\*(?s:.*?)\*/`)
)

// frameworkOf returns an app's framework, adjusted by the app's settings. A documentation tool is chosen only if the
// build script runs it, or if the app has no other framework and no server.
func frameworkOf(src source, p packageJSON) (f framework, ok bool) {
	server := p.hasServer()
	build := strings.Join(p.commandsOf(p.Scripts["build"]), "; ")
	another := build != "" || server || detect.Exists(src, "index.html") // the documentation may accompany an app
	for _, c := range frameworks {
		switch {
		case !p.has(c.dependency) || c.bundler && server:
		case !c.docsTool || !another || strings.Contains(build, c.dependency):
			return c.configured(src, p), true
		case !ok && !server:
			f, ok = c.configured(src, p), true
		}
	}
	return f, ok
}

// config returns a config file in JavaScript or TypeScript without its comments, or "". name has no extension.
func (s source) config(name string) string {
	for _, ending := range []string{".js", ".mjs", ".ts", ".mts", ".cjs", ".cts"} {
		if text := s.text(name + ending); text != "" {
			return commentRE().ReplaceAllString(commentLineRE().ReplaceAllString(text, ""), "$1")
		}
	}
	return ""
}

// configured returns f adjusted by the framework's config files.
func (f framework) configured(src source, p packageJSON) framework {
	config := src.config
	outputFlag := ""
	if m := outDirFlagRE().FindStringSubmatch(p.Scripts["build"]); m != nil {
		outputFlag = m[1]
	}
	switch f.dependency {
	case "next":
		text := config("next.config")
		if exportedNextRE().MatchString(text) {
			f.output = outputIn(text, "out")
		}
		if standaloneRE().MatchString(text) {
			f.start, f.finish = nextStandalone, nextFiles
			f.serverEnv = "HOSTNAME=0.0.0.0" // otherwise the server listens only on the address of the container's name
		}
	case "nuxt":
		if strings.Contains(p.Scripts["build"], "generate") {
			f.output, f.fallback = ".output/public", noServerRE().MatchString(config("nuxt.config"))
		}
	case "@react-router/dev":
		if noServerRE().MatchString(config("react-router.config")) {
			f.output, f.fallback = "build/client", true
		}
	case "@sveltejs/kit":
		f = f.withSvelteAdapter(src, p)
		if !src.settings.Legacy {
			f.serverEnv += " " + svelteAddress
		}
	case "vitepress":
		if dirs, _ := fs.Glob(src, "*/.vitepress"); !src.settings.Legacy && !detect.IsDir(src, "docs/.vitepress") {
			if detect.IsDir(src, ".vitepress") {
				dirs = []string{".vitepress"}
			}
			if len(dirs) > 0 && barePathRE().MatchString(dirs[0]) {
				f.build, f.output = "vitepress build "+path.Dir(dirs[0]), dirs[0]+"/dist"
			}
		}
	case "react-scripts":
		if strings.Contains(fmt.Sprint(p.Homepage), "github.") && !src.settings.Legacy { // its path is that of GitHub Pages
			f.env = `PUBLIC_URL="${PUBLIC_URL:-/}" `
		}
	case "astro":
		f.output = outputIn(config("astro.config"), f.output)
	case "vite":
		f.output = outputIn(config("vite.config"), f.output)
	case "@angular/core":
		f.output = angularOutput(src.text("angular.json"), outputFlag)
		if !strings.Contains(p.Scripts["build"], path.Join(outputFlag, "browser")) { // otherwise the script moves the files up
			return f
		}
	}
	if outputFlag != "" && f.output != "" {
		f.output = outputFlag
	}
	return f
}

const (
	// svelteHeaders give a SvelteKit app its public origin. Without them it rejects forms.
	svelteHeaders = "PROTOCOL_HEADER=x-forwarded-proto HOST_HEADER=x-forwarded-host"
	// svelteAddress gives it the visitor's address. Health checks send that header to an image with this variable.
	svelteAddress = "ADDRESS_HEADER=x-forwarded-for"
	// nextStandalone starts a Next.js app that was built with output: 'standalone'.
	nextStandalone = "node .next/standalone/server.js"
	// nestMain handles TypeScript files in the root, such as prisma.config.ts, which move the output to dist/src.
	nestMain = "if [ ! -e dist/main.js ] && [ -e dist/src/main.js ]; then ln -s src/main.js dist/main.js; fi"
	// nextFiles copies the static assets for that server, because the build leaves them out.
	nextFiles = `for d in public .next/static; do if [ -d $d ] && [ -d .next/standalone ]; then mkdir -p .next/standalone/$d && cp -Ru $d/. .next/standalone/$d; fi; done`
)

// outputIn returns the output folder that a config file names, or usual.
func outputIn(text, usual string) string {
	m := outDirRE().FindStringSubmatch(text)
	if m == nil {
		return usual
	}
	if dir := path.Clean(m[1]); !strings.HasPrefix(dir, "..") && !strings.HasPrefix(dir, "/") {
		return dir
	}
	return unknownOutput // vite's root is elsewhere, so search for the folder after the build
}

// angularOutput returns the output folder of the only project in angular.json. The value of --output-path, if it is not
// empty, replaces the project's outputPath.
func angularOutput(text, outputFlag string) string {
	var workspace struct {
		Projects map[string]struct {
			Architect map[string]struct {
				Builder string
				Options struct {
					OutputPath json.RawMessage `json:"outputPath"`
				}
			}
		}
	}
	if json.Unmarshal([]byte(text), &workspace) != nil || len(workspace.Projects) != 1 {
		return cmp.Or(outputFlag, unknownOutput)
	}
	for name, project := range workspace.Projects {
		build := project.Architect["build"]
		dir, paths := "dist/"+name, struct{ Base, Browser *string }{}
		if outputFlag != "" {
			dir = outputFlag
		} else if json.Unmarshal(build.Options.OutputPath, &dir) != nil &&
			json.Unmarshal(build.Options.OutputPath, &paths) == nil && paths.Base != nil {
			dir = *paths.Base
		}
		switch {
		case strings.HasSuffix(build.Builder, ":browser"), outputFlag != "" && !strings.HasSuffix(build.Builder, ":application"):
			return dir
		case paths.Browser != nil:
			return path.Join(dir, *paths.Browser)
		}
		return path.Join(dir, "browser")
	}
	return unknownOutput
}
