package compose

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/project/templates"
)

type files map[string]string

// loadFiles loads the project "shop" from files. The file "environment" stands for the process's environment.
func loadFiles(t testing.TB, all files, o Options) (*Result, error) {
	t.Helper()
	o.Dir = filepath.Join(t.TempDir(), "shop")
	for name, text := range all {
		path := filepath.Join(o.Dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		fixture.WriteFile(t, path, text)
	}
	o.Lookup = func(name string) (string, bool) {
		key, value, _ := strings.Cut(all["environment"], "=")
		return map[string]string{key: value}[name], key == name
	}
	return Load(t.Context(), o)
}

// render returns a result as text in which tests look for fragments: JSON without quotes, notes and file contents.
func render(r *Result) string {
	data, _ := json.Marshal(r.Project)
	text := strings.ReplaceAll(string(data), `"`, "")
	for _, s := range r.Project.Services {
		for _, f := range s.Files {
			text += fmt.Sprintf("\nfile %s %o %s", f.Path, f.Mode, f.Content)
		}
	}
	for kind, notes := range map[string][]api.PlanNote{"note": r.Notes, "refused": r.Refusals} {
		for _, n := range notes {
			text += fmt.Sprintf("\n%s %s:%d %s %s: %s; %s", kind, n.File, n.Line, n.Service, n.Key, n.Text, n.Hint)
		}
	}
	return text
}

// service a has the keys of a case, from line 4 on.
func withKeys(keys string) string {
	return "services:\n  a:\n    image: app:1\n    " + strings.ReplaceAll(keys, "\n", "\n    ") + "\n"
}

func check(t *testing.T, all files, wants ...string) {
	t.Helper()
	checkWith(t, all, Options{}, wants...)
}

func checkWith(t *testing.T, all files, o Options, wants ...string) {
	t.Helper()
	r, err := loadFiles(t, all, o)
	var got string
	if e, ok := err.(*cluster.Error); ok {
		got = "refused " + e.Message + ": " + e.Reason
	} else if err != nil {
		t.Fatal(err)
	} else {
		got = render(r)
	}
	if !strings.Contains(strings.Join(wants, ""), "refused") {
		wants = append(wants, "!refused")
	}
	for _, want := range wants {
		if fragment, absent := strings.CutPrefix(want, "!"); strings.Contains(got, fragment) == absent {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestKeysAreTranslatedNotedOrRefused(t *testing.T) {
	for keys, wants := range map[string][]string{
		"":                                       {"app:shop-a", "processes:{main:", "kind:image", "no_init:true", "aliases:[a]", "!note"},
		"ports: ['8080:80']":                     {"processes:{web:{keep_entrypoint:true,port:80,"},
		"ports: ['80', '9000']":                  {"port:80,", "domains:[{host:,port:9000}]"},
		"ports: ['127.0.0.1:80:80']":             {"{main:", "note compose.yaml:4 a ports: port 80 stays private"},
		"ports: ['5432:5432']":                   {"{main:", "port 5432 stays private", "!ports:["},
		"ports: ['53:53/udp']":                   {"a ports: port 53/udp stays private"},
		"ports: ['70-79:70-79/udp']":             {"ports 70-79/udp stay private"},
		"x-paas: {udp: [{port: 53}]}":            {"public:53,target:53", "udp:true"},
		"x-paas: {tcp: [{port: 53/udp}]}":        {"refused compose.yaml:4 a x-paas.tcp: 53/udp is not a TCP port"},
		"ports: ['80']\nx-paas: {public: false}": {"{main:"},
		"ports: ['22']\nx-paas: {tcp: [{port: '2222:22', allow: [10.0.0.0/8]}]}": {"{public:2222,target:22,allow:[10.0.0.0/8]}", "!note"},
		"ports: ['80']\nenvironment: {PORT: 3000, a.b: c}":                       {"port:80,", "env:{a.b:c}", "port_variable:3000", "!domains"},
		"environment: {PORT: http}":                                              {"refused compose.yaml:4 a environment.PORT"},
		"environment: [A, 'B=$$1']":                                              {"env:{B:$1}", "!note"},
		"environment: {A: '${B:-x}${C-}'}":                                       {"env:{A:x}"},
		"environment: {A: '${B}', C: '${D:?needed}'}":                            {"A:${paas.B}", "B:{kind:unset}", "D:{kind:unset}"},
		"user: ${UID_X}":                                                                {"refused compose.yaml:4 a user: variable UID_X is not set"},
		"ports: ['${P}:80']":                                                            {"refused compose.yaml:4 a ports: variable P is not set"},
		"environment: {P: $SERVICE_PASSWORD_64_X}":                                      {"SERVICE_PASSWORD_64_X:{kind:alphanumeric,length:64}"},
		"environment: [SERVICE_URL_A_3000, U=$SERVICE_FQDN_A]":                          {"web:{keep_entrypoint:true,port:3000", "SERVICE_FQDN_A:{kind:host,service:a}"},
		"command: run --pw $SERVICE_PASSWORD_X":                                         {"[run,--pw,${paas.SERVICE_PASSWORD_X}]", "env:{SERVICE_PASSWORD_X:${paas.SERVICE_PASSWORD_X}}"},
		"entrypoint: [sh, -c]\ncommand: [x]":                                            {"command:[sh,-c,x]", "!keep_entrypoint"},
		"healthcheck: {test: 'true', retries: 9, start_period: 10m}":                    {"kind:command,boot_ns:660000000000", "failures:9,command:[/bin/sh,-c,true]"},
		"healthcheck: {disable: true}":                                                  {"kind:none"},
		"healthcheck: {test: x, interval: 100ms}":                                       {"note", "raised to 1s"},
		"x-paas: {check: {path: /up}, public: true}":                                    {"kind:http,path:/up"},
		"deploy: {replicas: 3, resources: {limits: {memory: 1g, cpus: '2'}}}":           {"replicas:{main:3}", "memory_bytes:1073741824", "cpu_limit_milli:2000"},
		"cpus: 0.5\nmem_limit: 256m\nmemswap_limit: 1g":                                 {"cpu_limit_milli:500", "swap_bytes:805306368"},
		"mem_limit: 100m\nmem_reservation: 200m":                                        {"above the memory limit"},
		"x-paas: {memory: 1G, reservation: 64M}":                                        {"memory_bytes:1073741824", "reserved_bytes:67108864"},
		"x-paas: {autoscale: {max: 4}, release: bin/migrate, domains: [A.example.com]}": {"autoscale:{web:{min:1,max:4", "release:{command:[bin/migrate]", "host:a.example.com"},
		"x-paas: {memory: lots}":                                                        {"refused compose.yaml:4 a x-paas.memory: memory must be a memory size"},
		"x-paas: {check: {path: deploy.txt}}":                                           {"refused compose.yaml:4 a x-paas.check: health check path", "deploy.txt"},
		"x-paas: {cpu: 1, traffic: {cpu: 1}}":                                           {"refused compose.yaml:4 a x-paas.traffic: unknown key"},
		"x-paas: {domain: x}":                                                           {"refused compose.yaml:4 a x-paas.domain: unknown key"},
		"x-paas: {schedule: '@daily'}":                                                  {"job:{cron:@daily", "!once"},
		"restart: 'no'":                                                                 {"restart:no"},
		"x-paas: {schedule: once}":                                                      {"job:{cron:,", "once:true"},
		"restart: always\nlabels: [a]":                                                  {"restart:always", "!note"},
		"user: '1:1'\nshm_size: 64m\ntmpfs: /tmp\ninit: true":                           {"user:1:1", "shm_bytes:67108864", "tmpfs:[{path:/tmp}]", "!no_init"},
		"container_name: Shop_A\nhostname: h":                                           {"aliases:[a,h,shop_a]"},
		"volumes: [data:/a, ./files:/b, /c]":                                            {"{volume:data,path:/a},{volume:files,path:/b},{volume:a-c,path:/c,anonymous:true}", "!note"},
		"volumes: [data:/a, ./data:/b]":                                                 {"refused", "would both be volume data"},
		"volumes: [./app.conf:/app.conf]":                                               {"refused compose.yaml:4 a volumes: file ./app.conf not found"},
		"volumes:\n- x:/x\n- /var/run/docker.sock:/var/run/docker.sock":                 {"refused compose.yaml:6 a volumes: the socket"},
		"volumes: ['/srv:/srv', '~/x:/x']":                                              {"refused compose.yaml:4 a volumes: the path /srv needs access", "the path ~/x needs"},
		"volumes: ['/etc/localtime:/etc/localtime:ro']":                                 {"note", "!mounts"},
		"volumes: [{type: bind, source: ./x, target: /x.sh, content: '#!/bin/sh $A'}]":  {"file /x.sh 755 #!/bin/sh $A"},
		"environment: {SERVICE_URL_AUTH: 'http://auth', A: $SERVICE_URL_TYPO}":          {"{main:", "SERVICE_URL_TYPO:{kind:unset}"},
		"privileged: true":                                                              {"refused compose.yaml:4 a privileged: it needs access to the host"},
		"privileged: false":                                                             {"!note"},
		"network_mode: host":                                                            {"refused compose.yaml:4 a network_mode"},
		"pid: host":                                                                     {"refused compose.yaml:4 a pid"},
		"devices: [/dev/kvm]":                                                           {"refused compose.yaml:4 a devices"},
		"cap_add: [CHOWN, NET_RAW]":                                                     {"refused compose.yaml:4 a cap_add: capability NET_RAW", "!CHOWN"},
		"depends_on: [b]":                                                               {"refused compose.yaml:4 a depends_on: there is no service"},
		"depends_on: [a]":                                                               {"refused", "wait for each other: a → a"},
		"environment: {PORT: 3000}":                                                     {"port_variable:3000", "!port:3000"},
		"x-pass: {public: false}":                                                       {"refused compose.yaml:4 a x-pass: unknown key"},
		"imgae: x":                                                                      {"refused compose.yaml line 4 is not valid Compose", "imgae is an unknown key"},
		"x-paas: {domains: ['https://a.test/', bücher.test]}":                           {"{host:a.test},{host:xn--bcher-kva.test}"},
		"image: twice":                                                                  {"refused", "already defined"},
	} {
		t.Run(keys, func(t *testing.T) { check(t, files{"compose.yaml": withKeys(keys)}, wants...) })
	}
}

func TestProjectsOfSeveralFiles(t *testing.T) {
	wide := func(text string) string {
		out := "\xff\xfe"
		for _, unit := range utf16.Encode([]rune(text)) {
			out += string([]byte{byte(unit), byte(unit >> 8)})
		}
		return out
	}
	windows := func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }
	for name, c := range map[string]struct {
		files
		wants []string
	}{
		"CRLF and BOM": {files{"compose.yaml": windows(withKeys("env_file: a.env\nuser: $U\ncpu_shares: 2")), ".env": windows("U=me\n"), "a.env": windows("K=v\n")},
			[]string{"user:me", "env:{K:v}", "compose.yaml:6"}},
		"UTF-16":             {files{"docker-compose.yml": wide(withKeys("user: $U")), ".env": wide("U=me")}, []string{"user:me"}},
		"environment first":  {files{"compose.yaml": withKeys("user: $U"), ".env": "U=file", "environment": "U=shell"}, []string{"user:shell"}},
		"secret in commands": {files{"compose.yaml": withKeys("command: run -p$DB_PASS"), ".env": "DB_PASS=hunter2"}, []string{"[run,-p${paas.DB_PASS}]", "env:{DB_PASS:hunter2}"}},
		"secret of another service": {files{"compose.yaml": withKeys("command: postgres") + "  b: {image: x, environment: {P: $DB_PASS}}", ".env": "DB_PASS=postgres"},
			[]string{"command:[postgres]"}},
		"empty volume options": {files{"compose.yaml": withKeys("volumes: [vol:/d]") + "volumes: {vol: {driver_opts: {type: ''}}}"}, []string{"volume:vol"}},
		"Dokploy's empty mounts": {files{"compose.yaml": withKeys("volumes: [../files/c:/c]"),
			"template.toml": "[config]\nmounts = []\n[[config.mounts]]\nfilePath = 'c'\ncontent = 'x'"}, []string{"file /c 644 x"}},
		"volume name": {files{"compose.yaml": withKeys("volumes: [key:/d]") + "volumes: {key: {name: real}}"}, []string{"volume:real"}},
		"unset in an env file": {files{"compose.yaml": withKeys(""), ".env": "# $x\nA=1\nB=$A${C:-c}\nQ='a$hunter2'\nP=ab$hunter2"},
			[]string{"refused .env line 5 uses a variable that is not set", "!hunter2"}},
		"bad env file": {files{"compose.yaml": withKeys(""), ".env": "A='hunter2"}, []string{"refused .env is not a valid env file", "!hunter2"}},
		"anchors": {files{"compose.yaml": "x-base: &base\n  image: app\n  privileged: true\nservices:\n  a:\n    <<: *base\n"},
			[]string{"refused compose.yaml:3 a privileged"}},
		"extends": {files{"compose.yaml": withKeys("extends: {file: base/b.yaml, service: b}"), "base/conf": "text",
			"base/b.yaml": "services:\n  b:\n    volumes: [./conf:/conf:ro]\n    pid: host\n"}, []string{"file /conf 644 text", "refused base/b.yaml:4 a pid"}},
		"include":       {files{"compose.yaml": "include: [sub/c.yaml]\n", "sub/c.yaml": withKeys("env_file: e"), "sub/e": "K=v"}, []string{"env:{K:v}"}},
		"name":          {files{"compose.yaml": "name: file\n" + withKeys("user: $COMPOSE_PROJECT_NAME"), ".env": "COMPOSE_PROJECT_NAME=env"}, []string{"app:env-a", "user:env"}},
		"proxy network": {files{"compose.yaml": withKeys("ports: [80]\nnetworks: [proxy]") + "networks: {proxy: {external: true}}"}, []string{"!note"}},
		"configs": {files{"compose.yaml": withKeys("configs: [{source: c, target: /etc/c}]\nsecrets: [s]") +
			"configs: {c: {content: 'x=${X:-1}'}}\nsecrets: {s: {file: s.txt}}", "s.txt": "secret"}, []string{"file /etc/c 444 x=1", "file /run/secrets/s 444 secret"}},
		"local database": {files{"compose.yaml": withKeys("volumes: [./data:/data]"), "data/app.sqlite": "x"}, []string{"volume:data", "!file /data"}},
		"build": {files{"compose.yaml": "services:\n  a: {build: ., image: mine, volumes: ['.:/app', /app/deps]}\n  b: {image: mine}", "Dockerfile": "FROM scratch"},
			[]string{"dockerfile:Dockerfile", "!image:mine", "!mounts"}},
		"profiles": {files{"compose.yaml": withKeys("") + "  b: {image: x, privileged: true, profiles: [debug]}"}, []string{"skipped:[b]"}},
		"jobs":     {files{"compose.yaml": "jobs:\n  j: {image: x, triggers: {schedule: ['0 3 * * *']}}"}, []string{"cron:0 3 * * *"}},
		"managed": {files{"compose.yaml": withKeys("depends_on: [db]\nenvironment: {P: $SERVICE_DATABASE_PASSWORD_DB}") +
			"  db: {image: 'postgres:18.1-alpine', environment: {A: b}, x-paas: {managed: {standby: true}}}"},
			[]string{"database:{kind:postgres,version:18,standby:async}", "links:[{to:db,default:true}]", "part:password", "ignored: environment"}},
		"Dokploy": {files{"docker-compose.yml": withKeys("env_file: .env\nvolumes: [../files/c:/c]"), "template.toml": `
			variables = {main = "${domain}", pw = "${password:20}"}
			[config]
			env = ["URL=https://${main}", "PW=${pw}"]
			domains = [{serviceName = "a", port = 3000, host = "${main}"}]
			mounts = [{filePath = "/c", content = "pw=${pw}"}]`},
			[]string{"port:3000", "TEMPLATE_MAIN:{kind:host,service:a}", "TEMPLATE_PW:{kind:alphanumeric,length:20}", "file /c 644 pw=${paas.TEMPLATE_PW}"}},
		"empty":         {files{"compose.yaml": ""}, []string{"refused"}},
		"not YAML":      {files{"compose.yaml": "services:\n\ta: b"}, []string{"refused compose.yaml is not valid YAML: line 2"}},
		"cycle":         {files{"compose.yaml": "a: &a [*a]"}, []string{"refused compose.yaml is too complex"}},
		"bomb":          {files{"compose.yaml": bomb()}, []string{"refused compose.yaml is too complex"}},
		"included bomb": {files{"compose.yaml": "include: [b.yaml]", "b.yaml": bomb()}, []string{"refused b.yaml is too complex"}},
	} {
		t.Run(name, func(t *testing.T) { check(t, c.files, c.wants...) })
	}
}

func bomb() string {
	text := "x-0: &a0 [x, x]\n"
	for i := 1; i < 100; i++ {
		text += fmt.Sprintf("x-%d: &a%[1]d [*a%d, *a%[2]d]\n", i, i-1)
	}
	return text
}

func TestDigestIgnoresTheComposeFileButNotTheSource(t *testing.T) {
	digest := func(comment, source string) string {
		r, err := loadFiles(t, files{"compose.yaml": "services: {a: {build: .}} #" + comment, "main.go": source}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return r.Project.Services[0].Build.Digest
	}
	if first := digest("a", "a"); first != digest("b", "a") || first == digest("a", "b") {
		t.Error("the digest must change with the source, and only with it")
	}
}

func TestTemplatesLoadWithoutRefusalsOrUnsetVariables(t *testing.T) {
	for _, template := range templates.All() {
		r, err := loadFiles(t, nil, Options{Content: template.Compose, DefaultName: template.Name})
		if err != nil {
			t.Errorf("%s: %v", template.Name, err)
		} else if got := render(r); len(r.Refusals) > 0 || strings.Contains(got, "kind:unset") || !strings.Contains(got, "{web:") {
			t.Errorf("%s:\n%s", template.Name, got)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(withKeys("ports: ['80']\nvolumes: [a:/a]\nx-paas: {domains: [a.example.com], processes: {web: {autoscale: {}}}}"))
	f.Add(withKeys("extends: a"))
	f.Add("services: {a: , b: []}\nvolumes: 1")
	f.Add("services: {a: {image: x, x-paas: {code: push, processes: {Web: {Autoscale: {max: 2}}}, domains: [null]}}}")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := loadFiles(t, files{"compose.yaml": text}, Options{}); err != nil && cluster.KindOf(err) == cluster.KindInternal {
			t.Errorf("an internal error: %v", err)
		}
	})
}
