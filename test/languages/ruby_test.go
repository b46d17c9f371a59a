//go:build docker && languages

package languages

import "testing"

// lockGems writes a Gemfile.lock from the gems of the base image, whose versions are Debian's.
const lockGems = "bundle lock --local"

func TestDockerRuby(t *testing.T) {
	testApps(t, map[string]app{
		"sinatra": {image: "ruby:3.4", prepare: lockGems, want: "hello from Sinatra in production", files: map[string]string{
			"Gemfile":   "source \"https://rubygems.org\"\n\ngem \"sinatra\"\ngem \"puma\"\n",
			"config.ru": "require \"./app\"\nrun Sinatra::Application\n",
			"app.rb":    "require \"sinatra\"\n\nget \"/\" do\n  \"hello from Sinatra in #{settings.environment}\"\nend\n",
		}},
		"sinatra in one file": {image: "ruby:3.4", prepare: lockGems, want: "hello from one file", files: map[string]string{
			"Gemfile": "source \"https://rubygems.org\"\n\ngem \"sinatra\"\ngem \"rackup\"\ngem \"webrick\"\n",
			"app.rb":  "require \"sinatra\"\n\nget(\"/\") { \"hello from one file\" }\n",
		}},
		"sinatra with assets": {image: "ruby:3.4", prepare: lockGems, path: "/app.js", want: "built by Node",
			files: map[string]string{
				"Gemfile":      "source \"https://rubygems.org\"\n\ngem \"sinatra\"\ngem \"puma\"\n",
				"config.ru":    "require \"sinatra\"\nrun Sinatra::Application\n",
				"package.json": `{"engines": {"node": "20"}, "scripts": {"build": "node build.js"}}`,
				"build.js":     "const fs = require('fs'); fs.mkdirSync('public', {recursive: true}); fs.writeFileSync('public/app.js', 'built by Node');\n",
			}},
		"rails": {image: "ruby:3.4", want: "hello from Rails /assets/application-",
			config: map[string]string{"GREETING": "hello"},
			prepare: "rails new . --force --skip-docker --skip-git --skip-bundle --skip-javascript --asset-pipeline=propshaft --skip-bootsnap --skip-test --skip-system-test\n" +
				"rm -f .ruby-version; printf 'source \"https://rubygems.org\"\\ngem \"rails\"\\ngem \"sqlite3\"\\ngem \"puma\"\\ngem \"propshaft\"\\n' >Gemfile\n" + lockGems,
			files: map[string]string{
				"config/routes.rb":                        "Rails.application.routes.draw { root \"welcome#index\" }\n",
				"app/controllers/welcome_controller.rb":   "class WelcomeController < ApplicationController\n  def index\n    render plain: \"#{ENV[\"GREETING\"]} from Rails #{helpers.asset_path(\"application.css\")}\"\n  end\nend\n",
				"config/initializers/needs_its_config.rb": "raise \"no GREETING\" unless ENV[\"GREETING\"]\n",
			}},
	})
}
