package compose

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// deployed returns a cluster in which project shop has a service with a command.
func deployed(revision int, command ...string) Deployed {
	return Deployed{Apps: []api.AppInfo{{App: cluster.App{Project: &cluster.ProjectMember{Name: "shop", Service: "a", Revision: revision}},
		Release: &cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"main": {Command: command}}}}}}
}

func TestAProjectKeepsTheRulesThatItWasCreatedWith(t *testing.T) {
	const rule = "labels: ['traefik.http.routers.r.rule=Host(`a.example.com`)']"
	const external = "networks: {n: {external: true}}"
	for name, c := range map[string]struct {
		files
		current, legacy []string
	}{
		"override": {files{"compose.yaml": withKeys(""), "compose.override.yml": withKeys("user: dev")},
			[]string{"user:dev", "merged"}, []string{"!user:dev", "-f 'compose.yaml' -f 'compose.override.yml'"}},
		"override with a name": {files{"compose.yaml": withKeys(""), "compose.override.yml": "name: dev"}, []string{"app:dev-a"}, []string{"app:shop-a"}},
		"files": {files{"compose.yaml": withKeys(""), "sub/b.yaml": withKeys("user: $U"), ".env": "U=me\nCOMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=sub/b.yaml,compose.yaml"},
			[]string{"user:me", "app:sub-a"}, []string{"!user:me", "COMPOSE_FILE: ignored"}},
		"missing file": {files{"compose.yaml": withKeys(""), "environment": "COMPOSE_FILE=x"}, []string{"refused file x not found"}, nil},
		"file outside": {files{"compose.yaml": withKeys(""), "../x": withKeys(""), ".env": "COMPOSE_FILE=../x"}, []string{"refused", "outside"}, nil},
		"profiles": {files{"compose.yaml": withKeys("") + "  b: {image: x, profiles: [jobs]}", ".env": "COMPOSE_PROFILES=other, jobs"},
			[]string{"app:shop-b"}, []string{"skipped:[b]", "COMPOSE_PROFILES: ignored"}},
		"labels":   {files{"compose.yaml": withKeys(rule)}, []string{"host:a.example.com", "!note"}, []string{"{main:", `domains: ["a.example.com"]`}},
		"metrics":  {files{"compose.yaml": withKeys("ports: [9090, 3890, 81, 8080]")}, []string{"true,port:8080", "domains:[{host:,port:81}]"}, []string{"true,port:9090"}},
		"debugger": {files{"compose.yaml": withKeys("ports: [9229, 3000]")}, []string{"!port:9229"}, []string{"!port:9229", "a debugger"}},
		"peer": {files{"compose.yaml": withKeys("networks: [n]\nenvironment: {DB_HOST: store}") + external},
			[]string{"refused", "DB_HOST", "x-paas.links"}, []string{"x-paas.links"}},
		"internal":  {files{"compose.yaml": withKeys("networks: [n]") + "networks: {n: {internal: true}}"}, []string{"refused"}, []string{"note"}},
		"TLS port":  {files{"compose.yaml": withKeys("ports: [8834]")}, []string{"{main:", "terminates TLS"}, []string{"{web:"}},
		"data file": {files{"compose.yaml": withKeys("volumes: [./f:/db.json]"), "f": "{}"}, []string{"refused", "are lost"}, []string{"are lost"}},
		"resolver":  {files{"compose.yaml": withKeys("dns: 10.0.0.2")}, []string{"refused"}, []string{"note"}},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, c.files, c.current...)
			checkWith(t, c.files, Options{Deployed: deployed(1)}, c.current...)
			checkWith(t, c.files, Options{Deployed: deployed(0)}, append(c.legacy, "!revision")...)
		})
	}
}

func TestRoutesOfLabels(t *testing.T) {
	expand := strings.NewReplacer("RULE", "traefik.http.routers.r.rule", "SERVER", "traefik.http.services.s.loadbalancer.server", "'", "`", "\n", "\n  ")
	for labels, wants := range map[string][]string{
		"RULE: Host('a.test') || Host('b.test')\nSERVER.port: 7000":          {"port:7000", "domains:[{host:a.test},{host:b.test}]"},
		"RULE: Host('a.test')\ntraefik.enable: false":                        {"{main:"},
		"RULE: (Host('a.test') || Host('b.test')) && PathPrefix('/api')":     {"paths:[{host:a.test,path:/api},{host:b.test,path:/api}]", "!domains:"},
		"RULE: Host('a.test')\nSERVER.scheme: https":                         {"refused", "https to the container"},
		"RULE: Host('a.test')\ntraefik.http.routers.r.entrypoints: vpn":      {"refused", "private entry point"},
		"RULE: HostRegexp('(a|b).test')":                                     {"refused", "HostRegexp"},
		"RULE: Host('$DOMAIN')":                                              {"refused", "DOMAIN is not set"},
		"RULE: Host('$DB_PASSWORD.test')":                                    {"refused", "!hunter2"},
		"RULE: Host('a.localhost')":                                          {"{web:", "default host name"},
		"traefik.frontend.rule: Host:a.test\ntraefik.port: 81":               {"port:81", "host:a.test"},
		"caddy: https://a.test\ncaddy.reverse_proxy: \"{{upstreams 3000}}\"": {"port:3000", "host:a.test"},
		"caddy: a.test\ncaddy.reverse_proxy: /api/* {{upstreams}}":           {"paths:[{host:a.test,path:/api}]"},
	} {
		t.Run(labels, func(t *testing.T) {
			check(t, files{"compose.yaml": withKeys(expand.Replace("labels:\n" + labels)), ".env": "DB_PASSWORD=hunter2"}, wants...)
		})
	}
}

func TestUnsetVariablesAndHostPathsWithTheirFlags(t *testing.T) {
	for keys, wants := range map[string][]string{
		"environment: {A: $A, B: '${B:?why}'}":   {"A:{kind:unset,optional:true}", "B:{kind:unset}"},
		"command: run $ARGS now\nuser: me$U":     {"command:[run,now]", "user:me,", "has a value: ARGS, U"},
		"command: run $KEPT_TOKEN":               {"${paas.KEPT_TOKEN}", "KEPT_TOKEN:{kind:unset}"},
		"user: ${U:?ask your admin}":             {"refused", "U is not set: ask your admin", "!--allow-unset"},
		"user: $U\nimgae: x":                     {"refused", "imgae is an unknown key", "are empty: U"},
		"env_file: a.env":                        {"P:ab${paas.line_1_of_a_env}", "optional:true", "!hunter2"},
		"env_file: b.env":                        {"refused", "cp 'b.env.sample' 'b.env'"},
		"volumes: ['/srv/x/:/a', '~/x:/b']":      {"{volume:srv-x,path:/a},{volume:home-x,path:/b}"},
		"volumes: ['/srv/x:/a', '/srv/x:/b:ro']": {"{volume:srv-x,path:/b}", "read_only_mounts:[/b]"},
		"volumes: ['/srv/x:/a:ro']":              {"refused", "no service writes"},
		"volumes: ['/srv/a.conf:/a']":            {"refused", "copy the file"},
		"volumes: ['/srv/../proc:/a']":           {"refused"},
		"volumes: ['~/.ssh:/a']":                 {"refused"},
		"volumes: ['/srv/docker.sock:/a']":       {"refused"},
	} {
		t.Run(keys, func(t *testing.T) {
			checkWith(t, files{"compose.yaml": withKeys(keys), "a.env": "P=ab$hunter2", "b.env.sample": ""},
				Options{AllowUnset: true, PathsAsVolumes: true, Deployed: deployed(1, "${paas.KEPT_TOKEN}")}, wants...)
		})
	}
}

func TestOnlyOptionalVariablesAreOffered(t *testing.T) {
	for keys, want := range map[string][]string{"user: $U": {"U"}, "user: ${U:?}": nil, "user: $U\npid: host": nil} {
		r, err := loadFiles(t, files{"compose.yaml": withKeys(keys)}, Options{})
		if err != nil || !slices.Equal(r.Optional(r.Refusals), want) {
			t.Errorf("%s: %v, %+v", keys, err, r)
		}
	}
}

func TestSyntaxErrorsNameTheCharacter(t *testing.T) {
	for text, want := range map[string]string{
		"services:\n\ta: {image: x}":                "line 2 has a tab",
		"```yaml\n" + withKeys("") + "```":          "line 1 has a Markdown code fence",
		withKeys("user:\u00a0me"):                   "line 4 has a no-break space",
		"services:\n\u00a0\u00a0a: {image: x}":      "line 2 has a no-break space",
		withKeys("command: |\n  a\n  \tb\nusr: me"): "usr is an unknown key",
	} {
		check(t, files{"compose.yaml": text}, "refused", want)
	}
}
