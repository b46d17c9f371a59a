//go:build docker && languages && generators

package languages

import (
	"os"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

// generated is an app that a framework's own generator makes.
type generated struct {
	app
	// database is the type of a database that is linked before the push.
	database string
	// needs names a host other than the package registries that the generator or the build downloads from. Such an app
	// is deployed only if PAAS_GENERATORS_ONLINE is set.
	needs string
}

const (
	createNext = "npx --yes create-next-app@latest site --yes --use-npm --skip-install --disable-git"
	locked     = fromSite + " && " + lockNpm
	railsNew   = "rails new site --skip-bundle --skip-javascript --skip-rubocop --skip-brakeman --asset-pipeline=propshaft"
	fromRails  = " && rm -rf site/.git" + fromSite + " && " + lockGems
)

// generatedApps are pushed as their generators leave them, with a lock file.
func generatedApps() map[string]generated {
	node := func(prepare, want string) app {
		return app{image: newNode, online: true, prepare: prepare, want: want}
	}
	nuxt := node(lockNpm, "Welcome to Nuxt")
	nuxt.files = nuxtStarter
	nest := func(cli, command string) generated {
		a := node("cli="+cli+" prisma="+command+"\n"+nestWithPrisma, "visits in Postgres: 1")
		a.files, a.path = nestVisits, "/visits"
		return generated{app: a, database: "postgres"}
	}
	return map[string]generated{
		"next":         {app: node(createNext+" --empty"+locked, "Hello world!")},
		"next-default": {app: node(createNext+locked, "Next.js"), needs: "fonts.googleapis.com"},
		"nuxt": {app: node("npx --yes create-nuxt@latest site --template minimal --packageManager npm --no-install "+
			"--no-gitInit --no-modules"+locked, "Welcome to Nuxt"), needs: "github.com"},
		"nuxt-by-hand": {app: nuxt},
		"sveltekit": {app: node("npx --yes sv@latest create site --template minimal --types ts --no-add-ons --no-install"+locked,
			"Welcome to SvelteKit")},
		// Eleventy has no generator. These are the steps of its guide.
		"eleventy": {app: node("npm init -y && npm install --package-lock-only @11ty/eleventy && echo '# Heading' >index.md",
			"<h1>Heading</h1>")},
		"nest-prisma":  nest("prisma@7", "prisma"), // @prisma/client has no later version
		"nest-prisma7": nest("@prisma/prisma7", "prisma7"),
		"django": {app: app{image: "python:3.14", want: "The install worked successfully",
			prepare: "pip install -q django && django-admin startproject shop ."}},
		// Debian has no gems of Hotwire, import maps, RuboCop and Brakeman.
		"rails": {app: app{image: "ruby:3.3", prepare: railsNew + " --skip-docker" + fromRails, path: "/up", want: "green"}},
		"rails-dockerfile": {app: app{image: "ruby:3.3", prepare: railsNew + fromRails, path: "/up", want: "green",
			config: map[string]string{"SECRET_KEY_BASE": strings.Repeat("k", 64)}}, needs: "docker.io"},
	}
}

// nuxtStarter has the shape of the template that Nuxt's generator downloads.
var nuxtStarter = map[string]string{
	"package.json": `{"name": "site", "type": "module", "private": true, "dependencies": {"nuxt": "latest"},
		"scripts": {"build": "nuxt build", "dev": "nuxt dev", "generate": "nuxt generate", "postinstall": "nuxt prepare"}}`,
	"nuxt.config.ts": "export default defineNuxtConfig({})\n",
	"app/app.vue":    "<template><NuxtWelcome /></template>\n",
}

// nestWithPrisma runs both generators, and adds a model and a controller as Nest's guide does. Prisma's migration
// engine is not in the npm registry, so the controller creates the table.
const nestWithPrisma = "npx --yes @nestjs/cli@latest new site --skip-install --skip-git --no-observe -p npm </dev/null" + fromSite + `
npm install --ignore-scripts @prisma/client @prisma/adapter-pg
npm install --ignore-scripts --save-dev $cli dotenv
npx $prisma init --no-skills --datasource-provider postgresql --output ../src/generated/prisma
grep -q '"type": "module"' package.json || sed -i '/^generator/a moduleFormat = "cjs"' prisma/schema.prisma
printf 'model Visit {\n  id Int @id @default(autoincrement())\n}\n' >>prisma/schema.prisma
sed -i -e "1i import { Visits } from './visits.js';" -e 's/controllers: \[/&Visits, /' src/app.module.ts
rm -rf node_modules`

var nestVisits = map[string]string{"src/visits.ts": `import { Controller, Get } from '@nestjs/common';
import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from './generated/prisma/client.js';

@Controller('visits')
export class Visits {
  private prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });

  @Get()
  async count() {
    await this.prisma.$executeRawUnsafe('create table if not exists "Visit" (id serial primary key)');
    await this.prisma.visit.create({ data: {} });
    return 'visits in Postgres: ' + (await this.prisma.visit.count());
  }
}
`}

// TestGenerators deploys each app with git push, and requests a page through the router.
func TestGenerators(t *testing.T) {
	h := startHost(t)
	for name, g := range generatedApps() {
		t.Run(name, func(t *testing.T) {
			if g.needs != "" && os.Getenv("PAAS_GENERATORS_ONLINE") == "" {
				fixture.Missing(t, "downloads from %s: set PAAS_GENERATORS_ONLINE=1", g.needs)
			}
			dir := g.tree(t)
			h.run(t, dir, "sh", "-ec", "git init -q -b main; git add -A; git commit -q -m First")
			h.run(t, dir, h.binary, "apps", "create", name)
			for key, value := range g.config {
				h.run(t, dir, h.binary, "config", "set", key+"="+value)
			}
			if g.database != "" {
				h.run(t, dir, h.binary, "databases", "create", g.database, name+"-db")
				h.run(t, dir, h.binary, "link", name, name+"-db")
			}
			t.Log(h.run(t, dir, "git", "push", "paas", "main"))
			if got := h.get(t, name, g.path); !strings.HasPrefix(got, "200 ") || !strings.Contains(got, g.want) {
				t.Errorf("got %.2000q, want %q\n%s", got, g.want, h.run(t, dir, h.binary, "logs"))
			}
		})
	}
}
