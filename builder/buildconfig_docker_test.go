//go:build docker

package builder

import (
	"bytes"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// buildsSeeTheConfig checks that detected apps get their variables in the build steps, and Dockerfiles as arguments and
// secrets. No secret may be left in an image or a log.
func buildsSeeTheConfig(t *testing.T, h *harness) {
	const token = "geheim-1234567890"
	build := func(files map[string]string, config map[string]cluster.Redacted) *Result {
		t.Helper()
		var log bytes.Buffer
		res, err := h.Build(t.Context(), Request{App: "blog", Dir: fixture.Dir(t, files), Log: &log, Config: config})
		t.Log(log.String())
		if err != nil {
			t.Fatal(err)
		}
		image := h.Endpoint().Address + "/" + res.Image.Repository + "@" + res.Image.Digest
		if strings.Contains(log.String(), token) || strings.Contains(fixture.Docker(t, "history", "--no-trunc",
			image)+fixture.Docker(t, "inspect", image), token) {
			t.Error("the token is in the log or in the image")
		}
		return res
	}
	app := map[string]string{
		"package.json": `{"scripts": {"build": "node build.js", "start": "node index.js"}}`,
		"build.js":     `require("fs").writeFileSync("api.json", JSON.stringify(process.env.NEXT_PUBLIC_API)); console.log(process.env.TOKEN)`,
		"index.js":     `require("http").createServer((q, s) => s.end("api is " + require("./api.json"))).listen(process.env.PORT); process.on("SIGTERM", () => process.exit())`,
	}
	for _, api := range []string{"https://api.example.com", "https://new.example.com"} { // the same source, another value
		h.serves(t, build(app, map[string]cluster.Redacted{"NEXT_PUBLIC_API": cluster.Redacted(api), "TOKEN": token}), "/", "api is "+api)
	}
	res := build(map[string]string{
		"Dockerfile": "FROM busybox AS build\nARG COLOR=none\nRUN --mount=type=secret,id=TOKEN mkdir /www && echo \"$COLOR $(wc -c </run/secrets/TOKEN)\" >/www/index.html && cat /run/secrets/TOKEN\n" +
			"FROM busybox\nCOPY --from=build /www /www\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\", \"-h\", \"/www\"]\n",
	}, map[string]cluster.Redacted{"COLOR": "green", "TOKEN": token})
	if !strings.Contains(fixture.Docker(t, "run", "--rm",
		h.Endpoint().Address+"/"+res.Image.Repository+"@"+res.Image.Digest, "cat", "/www/index.html"), "green 17") {
		t.Error("the Dockerfile did not get its argument and its secret")
	}
}
