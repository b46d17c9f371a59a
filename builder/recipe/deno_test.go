package recipe

import "testing"

func TestDenoDockerfiles(t *testing.T) {
	dockerfiles(t, map[string]map[string]string{
		"deno":       {"deno.json": "{}", "main.ts": ""},
		"deno-tasks": {"deno.jsonc": "{\n  // ours\n  \"tasks\": {\n    \"start\": \"deno run --allow-net src/app.ts\"\n  },\n  \"imports\": {\n    \"@std/http\": \"jsr:@std/http@1\"\n  }\n}\n", "src/app.ts": "", "deno.lock": "{}"},
		"deno-fresh": {"deno.json": "{\n  \"tasks\": {\n    \"build\": \"vite build\",\n    \"start\": \"deno serve -A _fresh/server.js\"\n  },\n  \"imports\": {\"fresh\": \"jsr:@fresh/core@2\"}\n}\n", "main.ts": ""},
	})
}

func TestDenoRefusals(t *testing.T) {
	refusals(t, map[string]refused{"deno without start": {map[string]string{"deno.json": "{}"},
		[]string{"no start command found", "deno run -A main.ts"}}})
}
