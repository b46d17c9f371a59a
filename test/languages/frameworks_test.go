//go:build docker && languages

package languages

import "testing"

// newNode is the image with Node 26; see scripts/images.
const newNode = "node:26"

// onNewNode lets apps ask for that image.
func onNewNode(apps map[string]app) map[string]app {
	for name, a := range apps {
		if a.files == nil {
			a.files = map[string]string{}
		}
		a.files[".nvmrc"], a.image, a.online = "26\n", newNode, true
		apps[name] = a
	}
	return apps
}

const (
	fromSite = " && cp -r site/. . && rm -r site"
	needsMs  = `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`
)

func TestDockerNode26(t *testing.T) {
	const patch = "diff --git a/added.js b/added.js\nnew file mode 100644\n--- /dev/null\n+++ b/added.js\n@@ -0,0 +1 @@\n+module.exports = 'patched'\n"
	answer := hello("require('ms')('1s') + ' ' + process.version")
	testApps(t, onNewNode(map[string]app{
		"yarn 1 without Corepack": {prepare: "npx --yes yarn@1 install && rm -rf node_modules", want: "hello 1000 v26",
			files: map[string]string{"package.json": needsMs, "index.js": answer}},
		"yarn 4 without Corepack": {prepare: lockYarn, want: "hello 1000 v26",
			files: map[string]string{"package.json": needsMs, "index.js": answer}},
		"pnpm with a patch": {prepare: lockPnpm, want: "hello patched", files: map[string]string{
			"package.json": `{"scripts": {"build": "esbuild a.ts --outdir=dist", "start": "node dist/a.js"}, "dependencies": {"ms": "2.1.3"}, "devDependencies": {"esbuild": "0.25"},
				"pnpm": {"patchedDependencies": {"ms@2.1.3": "patches/ms.patch"}}}`, "patches/ms.patch": patch, "a.ts": hello("require('ms/added')")}},
		"heroku-postbuild": {want: "hello 42", files: map[string]string{
			"package.json": `{"scripts": {"build": "exit 1", "heroku-postbuild": "echo 42 >made.json"}}`,
			"index.js":     hello("require('./made.json')")}},
		"next, standalone": {want: "hello from Next", script: true, files: map[string]string{
			"package.json":   `{"scripts": {"build": "next build", "start": "next start"}, "dependencies": {"next": "16", "react": "19", "react-dom": "19"}}`,
			"next.config.js": "module.exports = {output: 'standalone'}\n", "app/page.js": "export default () => <h1>hello from Next</h1>\n",
			"app/layout.js": "export default ({children}) => <html><body>{children}</body></html>\n"}},
		"nuxt": {want: "hello from Nuxt", script: true, files: map[string]string{
			"package.json":   `{"type": "module", "scripts": {"build": "nuxt build", "dev": "nuxt dev", "postinstall": "nuxt prepare"}, "dependencies": {"nuxt": "4"}}`,
			"nuxt.config.ts": "export default defineNuxtConfig({})\n",
			"app/app.vue":    "<template><h1>hello from Nuxt</h1></template>\n"}},
		"react router": {want: "hello from a loader", script: true, files: map[string]string{
			"package.json": `{"type": "module", "scripts": {"build": "react-router build", "start": "react-router-serve ./build/server/index.js"}, "devDependencies": {"@react-router/dev": "7", "vite": "7"},
				"dependencies": {"@react-router/node": "7", "@react-router/serve": "7", "react-router": "7", "isbot": "5", "react": "19", "react-dom": "19"}}`,
			"vite.config.js": "import {reactRouter} from '@react-router/dev/vite'\nexport default {plugins: [reactRouter()]}\n",
			"app/routes.js":  "export default []\n", "app/root.jsx": rootRoute("react-router")}},
		"remix": {want: "hello from a loader", script: true, files: map[string]string{
			"package.json": `{"type": "module", "scripts": {"build": "remix vite:build"}, "devDependencies": {"@remix-run/dev": "2", "vite": "6"},
				"dependencies": {"@remix-run/node": "2", "@remix-run/serve": "2", "@remix-run/react": "2", "isbot": "4", "react": "18", "react-dom": "18"}}`,
			"vite.config.js": "import {vitePlugin} from '@remix-run/dev'\nexport default {plugins: [vitePlugin()]}\n",
			"app/root.jsx":   rootRoute("@remix-run/react")}},
		"nest": {prepare: "npx --yes @nestjs/cli@11 new site --skip-install --skip-git -p npm" + fromSite, want: "Hello World!"},
		"astro as server": {path: "/?name=visitor", want: "hello visitor", files: map[string]string{
			"package.json":          `{"type": "module", "scripts": {"build": "astro build", "start": "node dist/server/entry.mjs"}, "dependencies": {"astro": "5", "@astrojs/node": "9"}}`,
			"astro.config.mjs":      "import node from '@astrojs/node'\nexport default {output: 'server', adapter: node({mode: 'standalone'})}\n",
			"src/pages/index.astro": "<h1>hello {Astro.url.searchParams.get('name')}</h1>\n"}},
		"sveltekit with a Procfile": {prepare: "npx --yes sv@0.8 create site --template minimal --types jsdoc --no-add-ons --no-install" + fromSite,
			want: "Welcome to SvelteKit", files: map[string]string{"Procfile": "web: node build\n"}},
	}))
}

// rootRoute is a page with data from the server.
func rootRoute(library string) string {
	return "import {Scripts, useLoaderData} from '" + library + "'\nexport const loader = () => 'hello from a loader'\n" +
		"export default function App() { return <html><body>{useLoaderData()}<Scripts/></body></html> }\n"
}

func TestDockerFrontEnds26(t *testing.T) {
	testApps(t, onNewNode(map[string]app{
		"create react app": {path: "/users/1", want: "/static/js/main.", script: true, files: map[string]string{
			"package.json":      `{"scripts": {"start": "react-scripts start", "build": "react-scripts build"}, "browserslist": ["defaults"], "dependencies": {"react": "19", "react-dom": "19", "react-scripts": "5"}}`,
			"public/index.html": "<html><head></head><body></body></html>",
			"src/index.js":      "import {createRoot} from 'react-dom/client'\ncreateRoot(document.body).render(<h1>hello</h1>)\n"}},
		"angular": {prepare: "npx --yes @angular/cli@21 new site --defaults --minimal --skip-install --skip-git" + fromSite +
			" && npm pkg set devDependencies.@angular/build=21", // it may be published later than the command
			path: "/users/1", want: "<app-root>", script: true},
		"docusaurus": {prepare: "npx --yes create-docusaurus@3 site classic --javascript --skip-install" + fromSite,
			path: "/docs/intro", want: "Tutorial Intro", script: true},
		"named folder, no build script": {path: "/users/1", want: "/assets/index-", script: true, files: map[string]string{
			"package.json": `{"type": "module", "devDependencies": {"vite": "7"}}`,
			"paas.toml":    "[build]\nstatic_dir = \"web/dist\"\n", "vite.config.js": "export default {root: 'web'}\n",
			"web/index.html": `<script type="module" src="/main.js"></script>`, "web/main.js": "document.title = 'hello'\n"}},
	}))
}
