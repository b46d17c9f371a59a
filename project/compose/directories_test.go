package compose

import (
	"strings"
	"testing"
)

func TestMountsKeepDataAndProtection(t *testing.T) {
	large := strings.Repeat("x", 2<<20)
	for keys, wants := range map[string][]string{
		"volumes: ['./dir:/d']":                         {"{volume:dir,path:/d}", "seeded_mounts:[/d]", "file /d/a 644 text", "/d/sub/.keep", "!.git"},
		"volumes: ['./dir:/d:ro']":                      {"file /d/a 644 text", "!mounts", "!.git", "!.keep"},
		"volumes: ['./dir:/d', './dir:/e:ro']":          {"{volume:dir,path:/e}", "read_only_mounts:[/e]", "!file /e"},
		"volumes: ['./dir:/d', 'other:/d/sub']":         {"file /d/a", "!file /d/sub"},
		"volumes: ['./dir:/d']\nscale: 2":               {"refused", "1 replica"},
		"volumes: ['./dir:/usr/bin/d']":                 {"refused", "cannot be a volume"},
		"volumes: ['./large:/d']":                       {"undelivered:./large cannot be delivered, because it exceeds the limit of 1 MiB", "!starts empty"},
		"volumes: ['./large:/d:ro']":                    {"refused", "1 MiB"},
		"volumes: ['data:/d:ro']":                       {"read_only_mounts:[/d]", "!note"},
		"volumes: ['data:/d:ro', './dir/a:/d/a']":       {"refused", "read-only volume data"},
		"volumes: ['data:/d:ro']\nx-paas: {code: push}": {"refused", "read-only"},
	} {
		t.Run(keys, func(t *testing.T) {
			check(t, files{"compose.yaml": withKeys(keys), "dir/a": "text", "dir/sub/.keep": "", "dir/.git/pack": large, "large/photo": large}, wants...)
		})
	}
}

func TestAPublicServiceNeverLosesTheAccessRuleOfALabel(t *testing.T) {
	const middleware, router = "traefik.http.middlewares.m.", "traefik.http.routers.r."
	const other = "  b: {image: x, labels: [traefik.http.middlewares.zip.compress=true, traefik.http.middlewares.staff.basicauth.users=x]}"
	for keys, want := range map[string]restriction{
		"labels: [" + middleware + "basicAuth.users=hunter2]":                 byPassword,
		"deploy: {labels: [" + middleware + "forwardauth.address=x]}":         bySignIn,
		"labels: {caddy.forward_auth: x}\nx-paas: {traffic: {sign_in: true}}": "",
		"label_file: labels": byAddress,
		"labels: ['" + router + "middlewares=zip, staff@docker']":      byPassword,
		"labels: [" + router + "middlewares=sso@file]":                 byOther,
		"labels: ['" + router + "rule=ClientIP(`10.0.0.0/8`)']":        byAddress,
		"labels: [" + middleware + "ratelimit.average=5]":              byRate,
		"labels: [traefik.frontend.auth.basic=hunter2]":                byPassword,
		"labels: {caddy_0.1_basic_auth.bob: hunter2}":                  byPassword,
		"labels: {caddy.@out.not: remote_ip 10.0.0.0/8}":               byAddress,
		"labels: {caddy: auth.example.com, author: me}":                "",
		"labels: [" + router + "middlewares=zip]":                      "",
		"labels: ['traefik.http.routers.auth.rule=Host(`a`)']":         "",
		"label_file: labels\nx-paas: {traffic: {allow: [10.0.0.0/8]}}": "",
		"label_file: labels\nx-paas: {traffic: {deny: [10.0.0.1]}}":    byAddress,
		"label_file: labels\nx-paas: {public: false}":                  "",
	} {
		t.Run(keys, func(t *testing.T) {
			wants := []string{"!hunter2"}
			if want != "" {
				wants = append(wants, "refused compose.yaml:5 a", string(want))
			}
			check(t, files{"compose.yaml": withKeys("ports: ['80']\n"+keys) + other, "labels": middleware + "ipallowlist.sourcerange=10.0.0.0/8"}, wants...)
		})
	}
}

func TestDirectoriesOfTwoServices(t *testing.T) {
	for mounts, wants := range map[[2]string][]string{
		{"./dir:/d, ./key:/d/key:ro", "./dir:/d:ro"}: {"refused", "other services could read it"},
		{"./dir:/d, ./key:/d/key:ro", ""}:            {"/d/key is written into volume dir"},
		{"./dir:/d", "./dir/sub:/d:ro"}:              {"refused", "b volumes: ./dir/sub is a separate copy"},
		{"./dir/sub:/d", "./dir:/d:ro"}:              {"refused", "b volumes: ./dir is a separate copy"},
		{"./dir:/d", "./dir:/d:ro"}:                  {"!separate copy"},
	} {
		check(t, files{"compose.yaml": withKeys("volumes: ["+mounts[0]+"]") + "  b: {image: x, volumes: [" + mounts[1] + "]}",
			"dir/sub/a": "text", "key": "secret"}, wants...)
	}
}
