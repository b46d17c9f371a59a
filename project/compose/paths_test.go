package compose

import (
	"strings"
	"testing"
)

func TestPathsOfDomainsAndLabels(t *testing.T) {
	expand := strings.NewReplacer("RULE", "labels:\n  traefik.http.routers.r.rule", "CADDY", "labels:\n  caddy: a.test\n  caddy", "'", "`",
		" STRIP", "\n  traefik.http.routers.r.middlewares: m\n  traefik.http.middlewares.m.stripprefix.prefixes")
	for keys, wants := range map[string][]string{
		"x-paas: {domains: [A.test/Api/]}":                             {"paths:[{host:a.test,path:/Api}]", "{web:"},
		"x-paas: {domains: [{path: /ws, port: 81, strip: true}]}":      {"port:81,path:/ws,strip:true,service:a"},
		"x-paas: {domains: [{service: b, path: /x}]}":                  {"refused", "no service"},
		"x-paas: {domains: [{host: a.test, strip: true}]}":             {"refused", "only a path"},
		"x-paas: {domains: [a.test/x, {host: a.test/x, port: 81}]}":    {"refused", "two routes"},
		"RULE: Host('a.test') && PathPrefix('/x/') STRIP: /x":          {"path:/x,strip:true", "all of its paths are public"},
		"RULE: Host('a.test') && PathPrefix('/x/y') STRIP: /x":         {"refused", "rewrites paths"},
		"RULE: Host('a.test') STRIP: /x":                               {"refused", "rewrites paths"},
		"RULE: Host('a.test') && !PathPrefix('/x')":                    {"refused", "negation"},
		"RULE: (Host('a.test') && PathPrefix('/x')) || Host('b.test')": {"refused", "nested"},
		"RULE: PathPrefix('/{id}')":                                    {"refused", "invalid path"},
		"RULE: PathPrefix('/$DB_PASSWORD')":                            {"refused", "!hunter2"},
		"CADDY.reverse_proxy: /x {{upstreams}}":                        {"refused", "exact path"},

		"CADDY.handle_path: /x/*\n  caddy.handle_path.0_reverse_proxy: \"{{upstreams}}\"": {"path:/x,strip:true"},
	} {
		t.Run(keys, func(t *testing.T) {
			check(t, files{"compose.yaml": withKeys(expand.Replace(keys)), ".env": "DB_PASSWORD=hunter2"}, wants...)
		})
	}
}

func TestPathsGoOnTheDomainOfTheRootService(t *testing.T) {
	for name, c := range map[string]struct {
		files files
		wants []string
	}{
		"Coolify": {files{"compose.yaml": `services:
  a: {image: x, environment: [SERVICE_URL_SHOP=/api]}
  b: {image: x, environment: [SERVICE_URL_SHOP, U=$SERVICE_URL_SHOP], x-paas: {domains: [b.test]}}`},
			[]string{"paths:[{host:,path:/api,service:b},{host:b.test,path:/api}]", "kind:url,service:b"}},
		"Dokploy": {files{"compose.yaml": "services: {a: {image: x}, b: {image: x}}", "template.toml": `variables = {main = "${domain}"}
config.domains = [{serviceName = "a", port = 81, host = "${main}", path = "/api", stripPath = true},
  {serviceName = "b", port = 80, host = "${main}", path = "/"}]`},
			[]string{"paths:[{host:,path:/api,strip:true,service:b}]"}},
		"Traefik": {files{"compose.yaml": `services:
  a: {image: x, labels: ['traefik.frontend.rule=Host:x.localhost;PathPrefixStrip:/api']}
  b: {image: x, labels: ['traefik.frontend.rule=Host:x.localhost']}`},
			[]string{"paths:[{host:,path:/api,strip:true,service:b}]"}},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, c.files, c.wants...)
			checkWith(t, c.files, Options{Deployed: deployed(0)}, "!paths:", "is ignored")
		})
	}
}
