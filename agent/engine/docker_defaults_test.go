package engine

import (
	"slices"
	"strings"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
)

func TestImagesWithTheirOwnInitGetNoOther(t *testing.T) {
	words := strings.Fields
	s6 := ImageConfig{Entrypoint: words("/init")}
	for i, c := range []struct {
		image   ImageConfig
		process cluster.Process
		want    bool
	}{
		{s6, cluster.Process{}, true},
		{s6, cluster.Process{Command: words("bin/work"), KeepEntrypoint: true}, true},
		{s6, cluster.Process{Command: words("bin/work")}, false},
		{ImageConfig{Entrypoint: words("setup.sh"), Command: words("/init")}, cluster.Process{}, true},
		{ImageConfig{Entrypoint: words("setup.sh"), Env: words("S6_VERBOSITY=1")}, cluster.Process{}, true},
		{ImageConfig{Entrypoint: words("/sbin/tini -- setup.sh")}, cluster.Process{}, true},
		{ImageConfig{Command: []string{"/bin/sh", "-c", "exec /init"}}, cluster.Process{}, true},
		{ImageConfig{Entrypoint: words("setup.sh")}, cluster.Process{Command: words("ls /init"), KeepEntrypoint: true}, false},
		{ImageConfig{Command: words("npm run init")}, cluster.Process{}, false},
		{ImageConfig{}, cluster.Process{}, false},
	} {
		if got := c.image.runsOwnInit(c.process); got != c.want {
			t.Errorf("%d: %v with %q: got %v", i, c.image, c.process.Command, got)
		}
	}
}

func TestOnlyApacheIsStoppedWithSIGWINCH(t *testing.T) {
	php := ImageConfig{StopSignal: "SIGWINCH", Command: []string{"apache2-foreground"}}
	for command, want := range map[string]string{"": "", "apache2-foreground": "", "php artisan queue:work": "SIGTERM"} {
		if got := php.stopSignalFor(cluster.Process{Command: strings.Fields(command)}); got != want {
			t.Errorf("%q: got %q, want %q", command, got, want)
		}
	}
	if got := (ImageConfig{StopSignal: "SIGINT"}).stopSignalFor(cluster.Process{Command: []string{"postgres"}}); got != "" {
		t.Errorf("SIGINT became %s", got)
	}
}

func TestDefaultVariablesYieldToConfigAndImage(t *testing.T) {
	s := Spec{Assignment: mesh.Assignment{Commit: "abc", Process: cluster.Process{MemoryBytes: 2 << 30}}}
	image := ImageConfig{Env: []string{"GIT_REV=image"}, Generated: true}
	if got := withDefaultEnv([]string{"SOURCE_VERSION=own"}, s, image, 3); strings.Join(got, " ") != "SOURCE_VERSION=own PAAS_COMMIT=abc WEB_CONCURRENCY=3" {
		t.Errorf("got %q", got)
	}
	if got := withDefaultEnv(nil, Spec{}, image, 3); !slices.Equal(got, []string{"WEB_CONCURRENCY=1"}) {
		t.Errorf("a small replica without a commit: %q", got)
	}
	if got := withDefaultEnv(nil, Spec{}, ImageConfig{}, 3); got != nil {
		t.Errorf("an app's own image: %q", got)
	}
	before := s.Hash()
	s.Assignment.Commit = ""
	if s.Hash() != before {
		t.Error("an upgrade would replace running containers")
	}
}

func TestServersTrustTheRouter(t *testing.T) {
	web := Spec{Assignment: mesh.Assignment{Process: cluster.Process{Port: 8080}, OnlyProxied: true, Adapted: true}}
	for imageEnv, want := range map[string]string{
		"PATH=/bin":                        "FORWARDED_ALLOW_IPS=*",
		"FORWARDED_ALLOW_IPS=10.0.0.1":     "",
		"JAVA_HOME=/opt/java":              "FORWARDED_ALLOW_IPS=* SPRING_MAIN_CLOUD_PLATFORM=heroku QUARKUS_HTTP_PROXY_PROXY_ADDRESS_FORWARDING=true",
		"DOTNET_RUNNING_IN_CONTAINER=true": "FORWARDED_ALLOW_IPS=* ASPNETCORE_FORWARDEDHEADERS_ENABLED=true",
	} {
		if got := strings.Join(withDefaultEnv(nil, web, ImageConfig{Env: []string{imageEnv, "PYTHONUNBUFFERED="}}, 1), " "); got != want {
			t.Errorf("an image with %s gets %q, want %q", imageEnv, got, want)
		}
	}
	java := ImageConfig{Env: []string{"JAVA_HOME=/opt/java", "PYTHONUNBUFFERED="}}
	web.Assignment.Adapted = false
	if got := withDefaultEnv(nil, web, java, 1); len(got) != 1 {
		t.Errorf("an older app gets %q", got)
	}
	web.Assignment.Adapted, web.Assignment.OnlyProxied = true, false
	if got := withDefaultEnv(nil, web, java, 1); len(got) != 0 {
		t.Errorf("an app with a public port gets %q", got)
	}
}

func TestPythonOfANewAppDoesNotBufferItsOutput(t *testing.T) {
	for adapted, want := range map[bool]string{true: "PYTHONUNBUFFERED=1", false: ""} {
		if got := strings.Join(withDefaultEnv(nil, Spec{Assignment: mesh.Assignment{Adapted: adapted}}, ImageConfig{}, 1), " "); got != want {
			t.Errorf("adapted %t: got %q, want %q", adapted, got, want)
		}
	}
}

func TestResolveUser(t *testing.T) {
	files := map[string]string{"/etc/passwd": "root:x:0:0::/:/bin/sh\nnode:x:1000:1001::/:/bin/sh\n", "/etc/group": "staff:x:50:\n"}
	for user, want := range map[string]fileOwner{"": {}, "root": {}, "node": {1000, 1001}, "1000": {1000, 1001}, "7": {7, 0},
		"7:8": {7, 8}, "node:staff": {1000, 50}, "7:staff": {7, 50}, "nobody": {}} {
		if got := resolveUser(user, func(file string) string { return files[file] }); got != want {
			t.Errorf("%q: got %v, want %v", user, got, want)
		}
	}
}
