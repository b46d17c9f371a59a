package recipe

import "testing"

const sinatraLock = `GEM
  remote: https://rubygems.org/
  specs:
    mustermann (3.0.3)
    puma (6.4.2)
      nio4r (~> 2.0)
    sinatra (4.0.0)

PLATFORMS
  arm64-darwin-23
  x86_64-linux

DEPENDENCIES
  puma
  sinatra
`

const railsLock = `GEM
  remote: https://rubygems.org/
  specs:
    bootsnap (1.18.4)
    image_processing (1.13.0)
      ruby-vips (>= 2.0.17, < 3)
    pg (1.5.9)
    propshaft (1.1.0)
    puma (6.5.0)
    rails (8.0.1)
      railties (= 8.0.1)
    railties (8.0.1)
    ruby-vips (2.2.2)

PLATFORMS
  aarch64-linux-gnu
  x86_64-linux-gnu
`

func TestRubyDockerfiles(t *testing.T) {
	dockerfiles(t, map[string]map[string]string{
		"ruby-sinatra": {"Gemfile": "source 'https://rubygems.org'\ngem 'sinatra'\ngem 'puma'\n", "Gemfile.lock": sinatraLock,
			"config.ru": "run Sinatra::Application\n"},
		"ruby-single": {"Gemfile": "gem \"sinatra\"\n", "app.rb": "require 'sinatra'\nget('/') { 'hi' }\n"},
		"ruby-rails": {"Gemfile": "gem \"rails\"\n", "Gemfile.lock": railsLock, ".ruby-version": "ruby-3.4.2\n",
			"config/application.rb": "", "config.ru": "",
			"config/database.yml": "production:\n"},
		"ruby-rails-node": {"Gemfile": "ruby \"3.3.6\"\ngem \"rails\"\n", "Gemfile.lock": railsLock + "\n",
			"config/application.rb": "", "config.ru": "", "yarn.lock": "",
			"package.json": `{"scripts": {"build": "esbuild app/javascript/*.*"}, "dependencies": {"esbuild": "0.25"}}`},
		"ruby-jekyll": {"Gemfile": "gem \"jekyll\"\n", "_config.yml": "title: x\ndestination: ./public\n", "index.md": ""},
		"ruby-execjs": {"Gemfile": "gem 'rails'\ngem 'sprockets-rails'\ngem 'execjs'\n", "config/application.rb": "",
			"package.json": `{"engines": {"node": "24"}, "scripts": {"lint": "eslint"}}`},
		"ruby-hanami": {"Gemfile": "gem 'hanami'\ngem 'hanami-assets'\ngem 'puma'\n", "config.ru": "",
			"package.json": `{"dependencies": {"hanami-assets": "2"}}`, "package-lock.json": "{}"},
		"ruby-path": {"Gemfile": "gem 'shop', path: 'lib/shop'\ngem 'rackup'\n", "config.ru": ""},
	})
}

func TestRubyRefusals(t *testing.T) {
	refusals(t, map[string]refused{
		"ruby without start": {map[string]string{"Gemfile": ""}, []string{"no start command found", "config.ru", "Procfile"}},
		"ruby 1": {map[string]string{"Gemfile": "source 'x'\nruby '~> 1.9'\n", "config.ru": ""},
			[]string{"Gemfile line 2", "~> 1.9", "3.4"}},
	})
}

func TestRubyOfTheGemfileIsExact(t *testing.T) {
	for gemfile, want := range map[string]string{
		"":                             "ruby:3.3-slim", // .ruby-version has 3.3.1
		"ruby '3.4.2'\n":               "ruby:3.4.2-slim",
		"ruby \"3.3\"\n":               "ruby:3.3.0-slim",
		"ruby '~> 3.3.0'\n":            "ruby:3.3-slim",
		"ruby \">= 3.2\", \"< 3.4\"\n": "ruby:3.3-slim",
		"ruby file: \".ruby-version\"": "ruby:3.3.1-slim",
	} {
		r := plan(t, map[string]string{"Gemfile": gemfile, "config.ru": "", ".ruby-version": "3.3.1\n"})
		if got := r.Bases[0].Run; got != want {
			t.Errorf("%q: got %s, want %s", gemfile, got, want)
		}
	}
}
