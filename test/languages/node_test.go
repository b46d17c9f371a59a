//go:build docker && languages

package languages

import "testing"

const lockYarn = "touch yarn.lock; npx --yes @yarnpkg/cli-dist@4.9.2 install --mode=update-lockfile"

func TestDockerNode(t *testing.T) {
	ms := "require('ms')('2 days')"
	testApps(t, map[string]app{
		"npm": {image: node, prepare: lockNpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`, "index.js": hello(ms)}},
		"peers in .npmrc": {image: node, prepare: lockNpm, online: true, want: "hello 18", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"react": "18.2.0", "react-dom": "17.0.2"}}`,
			".npmrc":       "legacy-peer-deps=true\n", "index.js": hello("require('react').version")}},
		"pnpm": {image: node, prepare: lockPnpm, online: true, want: "hello 172800000", files: map[string]string{
			"package.json": `{"scripts": {"start": "node index.js"}, "dependencies": {"ms": "2.1.3"}}`, "index.js": hello(ms)}},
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
	testApps(t, map[string]app{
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
	})
}
