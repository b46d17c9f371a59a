//go:build docker && languages

package languages

import (
	"maps"
	"testing"
)

func TestDockerDeno(t *testing.T) {
	const server = "Deno.serve(() => new Response(`hello from Deno ${Deno.env.get(\"GREETING\") ?? \"\"}`));\n"
	testApps(t, map[string]app{
		"main.ts": {want: "hello from Deno", files: map[string]string{"deno.json": "{}", "main.ts": server}},
		"tasks": {want: "hello from Deno built", files: map[string]string{
			"deno.json": "{\n  \"tasks\": {\n    \"build\": \"deno run -A build.ts\",\n    \"start\": \"GREETING=built deno run -A out/server.ts\"\n  }\n}\n",
			"build.ts":  "Deno.mkdirSync(\"out\");\nDeno.copyFileSync(\"server.ts\", \"out/server.ts\");\n", "server.ts": server,
		}},
	})
}

func TestDockerElixir(t *testing.T) {
	server := map[string]string{
		"lib/hello/server.ex": `defmodule Hello.Server do
  use Task, restart: :permanent

  def start_link(_), do: Task.start_link(__MODULE__, :run, [])

  def run do
    port = String.to_integer(System.fetch_env!("PORT"))
    {:ok, server} = :gen_tcp.listen(port, [:binary, active: false, reuseaddr: true])
    serve(server)
  end

  defp serve(server) do
    {:ok, client} = :gen_tcp.accept(server)
    {:ok, _} = :gen_tcp.recv(client, 0)
    :gen_tcp.send(client, "HTTP/1.1 200 OK\r\nContent-Length: 17\r\nConnection: close\r\n\r\nhello from Elixir")
    :gen_tcp.close(client)
    serve(server)
  end
end
`,
		"lib/hello/application.ex": `defmodule Hello.Application do
  use Application

  def start(_type, _args), do: Supervisor.start_link([Hello.Server], strategy: :one_for_one)
end
`,
	}
	asMix := maps.Clone(server)
	asMix["Procfile"] = "web: mix run --no-halt\n"
	const create = "HOME=/tmp mix new . --app hello --sup"
	testApps(t, map[string]app{
		"release": {image: "elixir:1.20", prepare: create, want: "hello from Elixir", files: server},
		"mix":     {image: "elixir:1.20", prepare: create, want: "hello from Elixir", files: asMix},
	})
}
