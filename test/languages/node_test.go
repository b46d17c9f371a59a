//go:build docker

package languages

import "testing"

// The image substitutes for any Node.js version that an app requests, and includes npm.
const node = "node:20-slim"

// hello returns a program that responds with the value of expression, and exits on SIGTERM.
func hello(expression string) string {
	return "require('http').createServer((q, s) => s.end('hello ' + (" + expression + "))).listen(process.env.PORT)\n" +
		"process.on('SIGTERM', () => process.exit(0))\n"
}

const (
	lockNpm  = "npm install --package-lock-only --ignore-scripts"
	lockPnpm = "npx --yes pnpm@10 install --lockfile-only"
	lockYarn = "touch yarn.lock; npx --yes @yarnpkg/cli-dist@4.9.2 install --mode=update-lockfile"
)

func TestDockerNode(t *testing.T) {
	ms := "require('ms')('2 days')"
	testApps(t, map[string]app{
		"npm": {image: node, prepare: lockNpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`, "index.js": hello(ms)}},
		"npm workspaces": {image: node, prepare: lockNpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json":          `{"private": true, "workspaces": ["apps/*"], "scripts": {"start": "node apps/api"}}`,
			"apps/api/package.json": `{"name": "api", "version": "1.0.0", "dependencies": {"ms": "2.1.3"}}`,
			"apps/api/index.js":     hello(ms)}},
		"peers in .npmrc": {image: node, prepare: lockNpm, online: true, want: "hello 18", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"react": "18.2.0", "react-dom": "17.0.2"}}`,
			".npmrc":       "legacy-peer-deps=true\n", "index.js": hello("require('react').version")}},
		"postinstall reads the app": {image: node, prepare: lockNpm, online: true, want: "hello made of a schema",
			files: map[string]string{
				"package.json": `{"scripts": {"start": "node index.js", "postinstall": "node generate.js"}, "dependencies": {"ms": "2.1.3"}}`,
				"generate.js":  `require("fs").writeFileSync("node_modules/client.js", "module.exports = 'made of " + require("fs").readFileSync("schema") + "'")`,
				"schema":       "a schema", "index.js": hello("require('client')")}},
		"build sees the config": {image: node, config: map[string]string{"NEXT_PUBLIC_API": "https://api.example.com"},
			want: "hello https://api.example.com", files: map[string]string{
				"package.json": `{"scripts": {"start": "node index.js", "build": "node build.js"}}`,
				"build.js":     `require("fs").writeFileSync("api.json", JSON.stringify(process.env.NEXT_PUBLIC_API))`,
				"index.js":     hello("require('./api.json')")}},
		"pnpm": {image: node, prepare: lockPnpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`, "index.js": hello(ms)}},
		"pnpm workspaces": {image: node, prepare: lockPnpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json":          `{"private": true, "scripts": {"start": "node apps/api"}}`,
			"pnpm-workspace.yaml":   "packages: ['apps/*', 'lib']\n",
			"apps/api/package.json": `{"name": "api", "version": "1.0.0", "dependencies": {"lib": "workspace:*"}}`,
			"apps/api/index.js":     hello("require('lib')"),
			"lib/package.json":      `{"name": "lib", "version": "1.0.0", "dependencies": {"ms": "2.1.3"}}`,
			"lib/index.js":          "module.exports = " + ms}},
		"yarn 1": {image: node, prepare: "npx --yes yarn@1 install && rm -rf node_modules", online: true,
			want: "hello 172800000", files: map[string]string{
				"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`, "index.js": hello(ms)}},
		"yarn 4": {image: node, prepare: lockYarn, online: true, want: "hello 172800000", files: map[string]string{
			"package.json": `{"packageManager": "yarn@4.9.2", "scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`,
			".yarnrc.yml":  "nodeLinker: node-modules\n", "index.js": hello(ms)}},
		"bun": {image: node, prepare: "npx --yes bun@1 install --lockfile-only", online: true, want: "hello 172800000",
			files: map[string]string{
				"package.json": `{"scripts": {"start": "bun run index.ts"}, "dependencies": {"ms": "2.1.3"}}`,
				"index.ts":     hello(ms)}},
		"next": {image: node, prepare: lockNpm, online: true, want: "hello from Next in production", files: map[string]string{
			"package.json":  `{"scripts": {"dev": "next dev", "build": "next build", "start": "next start"}, "dependencies": {"next": "15", "react": "19", "react-dom": "19"}}`,
			"app/layout.js": "export default ({children}) => <html><body>{children}</body></html>\n",
			"app/page.js":   "export default () => <h1>{`hello from Next in ${process.env.NODE_ENV}`}</h1>\n"}},
		"sveltekit": {image: node,
			prepare: "npx --yes sv@0.8 create site --template minimal --types jsdoc --no-add-ons --no-install && cp -r site/. . && rm -r site && " +
				lockNpm, online: true, want: "Welcome to SvelteKit"},
		"express generator": {image: node, prepare: "npx --yes express-generator --no-view --force . && " + lockNpm,
			online: true, want: "Welcome to Express"},
	})
}

// TestDockerFrontEnds serves the output of the frameworks' project generators.
func TestDockerFrontEnds(t *testing.T) {
	vite := func(template string) string {
		return "npm create --yes vite@7 site -- --template " + template + " && cp -r site/. . && rm -r site && " + lockNpm
	}
	testApps(t, map[string]app{
		"vite, react":  {image: node, prepare: vite("react"), online: true, want: "/assets/index-"},
		"vite, vue":    {image: node, prepare: vite("vue-ts"), online: true, path: "/users/1", want: "/assets/index-"},
		"vite, svelte": {image: node, prepare: vite("svelte"), online: true, want: "/assets/index-"},
		"astro": {image: node, prepare: lockNpm, online: true, want: "hello from Astro", files: map[string]string{
			"package.json":          `{"type": "module", "scripts": {"start": "astro dev", "build": "astro build"}, "dependencies": {"astro": "5"}}`,
			"src/pages/index.astro": "<h1>hello from Astro</h1>\n"}},
		"eleventy": {image: node, prepare: lockNpm, online: true, want: "<h1>hello from Eleventy</h1>", files: map[string]string{
			"package.json": `{"scripts": {"start": "eleventy --serve", "build": "eleventy"}, "devDependencies": {"@11ty/eleventy": "3"}}`,
			"index.md":     "# hello from Eleventy\n"}},
		"vitepress": {image: node, prepare: lockNpm, online: true, want: "hello from VitePress", files: map[string]string{
			"package.json":  `{"scripts": {"build": "vitepress build docs"}, "devDependencies": {"vitepress": "1"}}`,
			"docs/index.md": "# hello from VitePress\n"}},
		"own build": {image: node, want: "built", files: map[string]string{
			"package.json": `{"scripts": {"dev": "vite", "build": "node build.js", "preview": "vite preview"}}`,
			"index.html":   "source",
			"build.js":     `require("fs").mkdirSync("dist"); require("fs").writeFileSync("dist/index.html", "built")`}},
	})
}
