package inspect

import (
	"strings"
	"testing"
	"testing/fstest"

	"paas/cluster"
)

func TestAComposeFileIsReportedIfItDeploysTheCode(t *testing.T) {
	for _, c := range []struct {
		name, file string
		app        bool
		want       string
	}{
		{"it builds the app", "x-app: &app {build: .}\nservices: {web: *app, worker: {<<: *app}, db: {image: postgres}}", true, "web worker db"},
		{"a profile is optional", "services: {web: {build: .}, debug: {image: a, profiles: [dev]}}", true, "web"},
		{"it is for development", "services: {db: {image: postgres}}", true, ""},
		{"there is nothing else", "services: {db: {image: postgres}}", false, "db"},
		{"it is not valid", "services: [", false, ""},
	} {
		tree := fstest.MapFS{"compose.yml": {Data: []byte(c.file)}}
		if c.app {
			tree["Dockerfile"] = &fstest.MapFile{Data: []byte("FROM busybox\nCMD [\"httpd\"]\n")}
		}
		r, err := Tree(tree, "", cluster.BuildSettings{})
		if err != nil || strings.Join(r.Services, " ") != c.want || (r.Compose == "") != (c.want == "") {
			t.Errorf("%s: got %q in %q, %v", c.name, r.Services, r.Compose, err)
		}
	}
}

func FuzzComposeServices(f *testing.F) {
	f.Add("services: {web: {build: .}}")
	f.Fuzz(func(t *testing.T, text string) {
		if _, services, _ := composeServices(fstest.MapFS{"compose.yaml": {Data: []byte(text)}}); len(services) > cluster.MaxServices {
			t.Errorf("%d services", len(services))
		}
	})
}
