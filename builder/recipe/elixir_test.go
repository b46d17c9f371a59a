package recipe

import "testing"

const phoenixMix = `defmodule Shop.MixProject do
  use Mix.Project
  def project do
    [
      app: :shop,
      elixir: "~> 1.15",
      aliases: aliases()
    ]
  end
  defp deps do
    [
      {:phoenix, "~> 1.8.0"},
      {:heroicons, github: "tailwindlabs/heroicons", app: false}
    ]
  end
  defp aliases do
    ["assets.deploy": ["tailwind shop --minify", "phx.digest"]]
  end
end
`

func TestElixirDockerfiles(t *testing.T) {
	dockerfiles(t, map[string]map[string]string{
		"elixir": {"mix.exs": "[\n  app: :hello,\n  deps: [\n    # {:dep_from_hexpm, \"~> 0.3.0\"}\n  ]\n]\n",
			".tool-versions": "erlang 27.2\nelixir 1.18.1-otp-27\n"},
		"elixir-phoenix": {"mix.exs": phoenixMix + "# \"assets.deploy\"\n", "mix.lock": "%{}", "config/config.exs": "",
			"config/prod.exs": ""},
		"elixir-mix":    {"mix.exs": phoenixMix, "mix.lock": "%{}", "Procfile": "web: mix phx.server\n"},
		"elixir-assets": {"mix.exs": phoenixMix, "assets/package.json": `{"dependencies": {"x": "1"}}`, "assets/package-lock.json": "{}"},
	})
}

func TestElixirRefusals(t *testing.T) {
	refusals(t, map[string]refused{
		"umbrella":     {map[string]string{"mix.exs": "[\n  apps_path: \"apps\"\n]\n"}, []string{"defines no release", "releases:"}},
		"elixir 0.9":   {map[string]string{"mix.exs": "[\n  app: :x,\n  elixir: \"~> 0.9\"\n]\n"}, []string{"mix.exs line 3", "~> 0.9"}},
		"not a number": {map[string]string{"mix.exs": "[\n  app: :x,\n  elixir: \"new\"\n]\n"}, []string{"mix.exs line 3"}},
	})
}
