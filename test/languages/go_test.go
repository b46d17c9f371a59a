//go:build docker && languages

package languages

import (
	"archive/zip"
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/builder"
	"paas/internal/testutil/fixture"
)

func TestDockerGo(t *testing.T) {
	private := privateModule(t)
	vendored := private
	vendored.config, vendored.prepare = nil, private.prepare+" && go mod vendor"
	testApps(t, map[string]app{
		"private module": private, "vendor": vendored,
		"one module": {want: "hello 1",
			files: map[string]string{"go.mod": "module example.com/x\n\ngo 1.24\n", "main.go": goServer("", "1")}},
		"local replace": {want: "hello from a module beside it", files: map[string]string{
			"go.mod":     "module example.com/x\n\ngo 1.24\n\nrequire example.com/lib v0.0.0\n\nreplace example.com/lib => ./lib\n",
			"main.go":    goServer("\n\t\"example.com/lib\"\n", "lib.Name()"),
			"lib/go.mod": "module example.com/lib\n\ngo 1.24\n", "lib/lib.go": goLibrary}},
		"cmd, embedded files, time zones": {want: "hello from a file Europe/Berlin",
			files: map[string]string{"go.mod": "module example.com/x\n\ngo 1.24\n",
				"cmd/web/page.txt": "from a file ",
				"cmd/web/main.go":  "package main\n\nimport _ \"embed\"\n\n//go:embed page.txt\nvar page string\n",
				"cmd/web/serve.go": goServer("\t\"time\"\n",
					"page, func() *time.Location { l, _ := time.LoadLocation(\"Europe/Berlin\"); return l }()")}},
	})
}

const proxyToken = "token-of-the-module-proxy"

// privateModule returns an app whose dependency comes from a proxy with a secret in its address.
func privateModule(t *testing.T) app {
	const at, mod = "/" + proxyToken + "/example.com/lib/@v/v1.0.0", "module example.com/lib\n"
	proxy := serve(t, map[string]string{at + ".info": `{"Version": "v1.0.0"}`, at + ".mod": mod,
		at + ".zip": zipped(t, map[string]string{
			"example.com/lib@v1.0.0/go.mod": mod,
			"example.com/lib@v1.0.0/lib.go": "package lib\n\nconst Name = \"from a private module\"\n"})}) + "/" + proxyToken
	return app{image: "golang:1-trixie", online: true, prepare: "GONOSUMDB=example.com GOPROXY=" + proxy + " go mod tidy",
		config: map[string]string{"GOPROXY": proxy, "GONOSUMDB": "example.com"}, want: "hello from a private module",
		files: map[string]string{
			"go.mod":  "module example.com/x\n\ngo 1.24\n\nrequire example.com/lib v1.0.0\n",
			"main.go": goServer("\n\t\"example.com/lib\"\n", "lib.Name")}}
}

func TestDockerModuleTokenStaysSecret(t *testing.T) {
	b, _ := newBuilder(t)
	a := privateModule(t)
	var log bytes.Buffer
	result, err := b.Build(t.Context(), builder.Request{App: "shop", Dir: a.tree(t), Config: a.redacted(), Log: &log})
	if err != nil {
		t.Fatal(err, log.String())
	}
	if strings.Contains(log.String()+fixture.Docker(t, "save",
		b.Endpoint().Address+"/"+result.Image.Repository+"@"+result.Image.Digest), proxyToken) {
		t.Error("the log or the image has the token")
	}
}

// serve starts a registry of packages on loopback, and returns its address.
func serve(t *testing.T, files map[string]string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, ok := files[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
		}
		io.WriteString(w, text)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func zipped(t *testing.T, files map[string]string) string {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for name, text := range files {
		w, err := archive.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(w, text)
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}
