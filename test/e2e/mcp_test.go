//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The official TypeScript client repairs an app, with the configuration and the token of "paas mcp install".
func TestMCPClientRepairsADeployment(t *testing.T) {
	t.Parallel()
	client, err := filepath.Abs(filepath.Join("..", "mcpclient"))
	if _, missing := os.Stat(filepath.Join(client, "node_modules")); err != nil || missing != nil {
		t.Fatalf("the MCP client is not installed; run: scripts/host mcp: %v %v", err, missing)
	}
	h := newHost(t)
	dir := h.repo("probe")
	h.write(dir, "Dockerfile", "FROM busybox\nCOPY prob /probe\nCMD [\"sh\", \"/start\"]\nCOPY start /start\n")
	h.write(dir, "start", "[ -n \"$API_KEY\" ] || { echo 'API_KEY is not set'; exit 1; }\nexec /probe\n")
	h.must(dir, "apps", "create", "shop")
	h.must(dir, "config", "set", "SECRET=marker-of-the-user")
	h.must(dir, "mcp", "install", "coder", "--all") // the next one revokes its token
	configuration := h.must(dir, "mcp", "install", "coder", "--all")
	if tokens := h.must(dir, "token", "list"); strings.Count(tokens, "coder") != 1 {
		t.Errorf("want 1 token of the agent:\n%s", tokens)
	}

	out, problems, code := h.run(dir, "", "node", filepath.Join(client, "repair.js"), h.bin, configuration)
	t.Log(out)
	if code != 0 || strings.Contains(out+problems, "marker-of") {
		t.Fatalf("the client exited with %d, or has seen a secret:\n%s", code, problems)
	}
	h.serves("https://shop.localhost/", "greeting=first")

	for _, line := range []string{"config get SECRET", "config unset SECRET", "run -- true", "apps destroy shop --confirm shop", "token create more"} {
		_, said, code := h.paas(dir, append([]string{"--context", "dev.coder.all"}, strings.Fields(line)...)...)
		if code == 0 || !strings.Contains(said, "its scope is agent") {
			t.Errorf("paas %s with the agent's token: exit code %d\n%s", line, code, said)
		}
	}
}
