package compose

import "testing"

func TestTemplatesGetTheAddressesThatTheRouterServes(t *testing.T) {
	const settings = `variables = {main = "${domain}", user = "${username}"}
[config]
env = {H = "${main}", U = "${user}"}
domains = [{serviceName = "b", port = 81, host = "api-${main}"}, {serviceName = "a", port = 3000, host = "${main}"}]
mounts = [{filePath = "f", content = "url http://${main}/x"}]`
	const host, prefixed = "${paas.TEMPLATE_MAIN}", "${paas.TEMPLATE_MAIN_PREFIXED_0}"
	const gitlab = `environment: {GITLAB_OMNIBUS_CONFIG: "external_url 'http://$H'\npages_external_url 'http://$H'\n` +
		`nginx['listen_https'] = false`
	for keys, wants := range map[string][]string{
		"environment: {A: 'http://$H/x,ws://$H'}":           {"A:https://" + host + "/x,wss://" + host, "service:a", "HTTPS, in A"},
		"environment: {A: 'http://$H:3000/ http://$H:80/'}": {"A:https://" + host + "/ https://" + host + "/"},
		"environment: {A: 'http://$H:8080'}":                {"A:http://" + host + ":8080"},
		"environment: {A: 'http://api-$H', B: api-$H}":      {"A:https://" + prefixed, "B:" + prefixed, "service:b"},
		"environment: {A: 'http://myapi-$H http://$U@b'}":   {"!https:", "!PREFIXED"},
		"environment: {GITLAB_OMNIBUS_CONFIG: 'http://$H'}": {"!https:"},
		"command: serve --url=http://$H ws://$H":            {"command:[serve,--url=https://" + host + ",wss://" + host, "in its command;"},
		"entrypoint: [serve, 'http://api-$H']":              {"[serve,https://" + prefixed, "_PREFIXED_0:" + prefixed, "service:b"},
		"command: caddy reverse-proxy --from http://$H":     {"!https:"},
		"healthcheck: {test: 'curl http://$H'}":             {"!https:"},
		gitlab + `"}`:                                       {"!https:"},
		gitlab + `\nnginx['listen_port'] = 80"}`:            {":external_url 'https://", "pages_external_url 'http://"},
		"volumes: ['../files/f:/etc/f:ro']":                 {"url https://" + host + "/x", "HTTPS, in /etc/f"},
		"volumes: ['../files/f:/etc/Caddyfile:ro']":         {"url http://" + host},
	} {
		t.Run(keys, func(t *testing.T) {
			all := files{"compose.yaml": withKeys(keys) + "  b: {image: x}", dokployFile: settings}
			check(t, all, wants...)
			checkWith(t, all, Options{Deployed: deployed(2)}, wants...)
			for _, d := range []Deployed{deployed(1), {Level: 5}} {
				checkWith(t, all, Options{Deployed: d}, "revision:1", "!https:", "!PREFIXED")
			}
		})
	}
}
