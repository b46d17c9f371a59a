//go:build slow

package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// description is the part of the OpenAPI document that says what a request may hold.
type description struct {
	Paths map[string]map[string]struct {
		OperationID string
		Parameters  []struct {
			Name, In string
			Schema   schema
		}
		RequestBody struct {
			Content map[string]struct{ Schema schema }
		}
	}
	Components struct{ Schemas map[string]schema }
}

type schema struct {
	Ref        string `json:"$ref"`
	Properties map[string]schema
	Required   []string
	Items      *schema
}

// attack is one request with one bad value in one field.
type attack struct {
	method, path string // path with {placeholders}
	name         string // of the operation
	field        string // "path id", "query limit", "header Paas-Commit", "body changes[0].type"
	value        string // as people read it
	optional     bool   // the field need not be there

	params map[string]string
	query  url.Values
	header http.Header
	media  string
	body   string
}

// hostile are texts that no field means well with, unless it is free text.
var hostile = []string{
	"; rm -rf /", "$(id)", "`id`", "| cat", "a && b", "a b", "a\nb", "a\r\nX-Y: z", `'"<>&`, "%s%n", "*", "{{7*7}}", "${jndi:x}",
	"-x", "--upload-pack=touch /tmp/x", "--", "-", "ext::sh -c id", "file:///etc/passwd",
	"..", ".", "../../etc/passwd", "a/../b", "/etc/passwd", "%2e%2e", "%2e%2e%2fapps", `..\..`, "blog/", "blog.git",
	"a\x00b", "\x00", "\x1b[31m", "\x7f", "bl\u043eg", "\uff42log", "blog\u202egolb", "blog\u200b", "\ufeffblog", "caf\u00e9", "\U0001f4a9",
	strings.Repeat("a", 10_000), strings.Repeat("../", 3_400), "", " ", "bad\xff\xfe",
	"-1", "99999999999999999999", "1e309", "NaN", "0x10", "1.5", "null", "true", "[]",
}

// wrong are JSON values of all types.
var wrong = []string{"null", "true", "0", "-1", "1.5", "1e309", "-9223372036854775808", "9223372036854775807", "99999999999999999999", `""`,
	"[]", "{}", "[[]]", `{"a":1}`, `["a",1,null]`, strings.Repeat("[", 9_000) + strings.Repeat("]", 9_000),
	strings.Repeat(`{"a":`, 9_000) + "1" + strings.Repeat("}", 9_000), `"\ud800"`, "nul", `"open`, "{"}

// These are parts of several bodies.
const (
	sampleBuild    = `"start_command":"ok","build_command":"make","dockerfile":"ops/Dockerfile","worker":false,"git_history":false`
	sampleSettings = `"settings":{` + sampleBuild + `,"port":80,"memory_bytes":67108864,"check_path":"/up"}`
	sampleShown    = `"shown":{"latest":{"blog":2},"effects":[{"kind":"moves-data","app":"blog","project":"site","subject":"URL","before":"database a","after":"database b","text":"moves URL","needs_confirmation":true}]}`
	sampleRetry    = `{` + sampleShown + `,"keep_config":false,"keep_changed":false,"skip_release_command":false,"to":1,"again":true,"move_data":false,"port":80,"memory_bytes":67108864,"config":{"set":{"A":"b","REF":"${A}"},"templates":["REF"],"unset":["B"]}}`
)

// bodies are requests that would work; attacks change one field of one.
var bodies = map[string]string{
	"create-app":    `{"name":"extra","deploy_branch":"main"}`,
	"update-app":    `{"deploy_branch":"trunk","folder":"apps/extra","build":{` + sampleBuild + `}}`,
	"rename-app":    `{"name":"renamed"}`,
	"scale":         `{"changes":[{"type":"web","quantity":2,"relative":false}]}`,
	"set-autoscale": `{"min":1,"max":3,"idle_ns":600000000000,"schedule":["0 8 * * 1-5=1"],"query":"sum(jobs)","target":5,"cpu":70,"memory":80,"host_cpu":85,"rps":50,"in_flight":20,"p95_ns":250000000,"down_window_ns":300000000000}`,
	"change-traffic": `{"user":"staging","password":"correct horse","allow":["192.0.2.0/24"],"deny":["192.0.2.7"],"rate":"20/s","sticky":false,"cache":true,"cache_all":false,` +
		`"timeout":"5m","idle_timeout":"10m","max_body":"10M","max_connections":"500","headers":["A: b"],"set_headers":["C: d"],` +
		`"deny_agents":["ExampleBot"],"deny_paths":["/wp-admin"],"log_address":"short",` +
		`"block":{"addresses":["192.0.2.8"],"agents":["OtherBot"],"paths":["/a"]},` +
		`"unblock":{"addresses":["192.0.2.9"],"agents":["ThirdBot"],"paths":["/b"]},` +
		`"sign_in":true,"except":["/webhooks"]}`,
	"read-rows": `{"database":"app","schema":"public","table":"t","column":"id","operator":"=","value":"1","sort":"id","descending":true,` +
		`"offset":0,"limit":5}`,
	"query-database":  `{"database":"app","sql":"select 1","limit":5}`,
	"create-visit":    `{"confirmed":false,"app":"blog","url":"https://blog.localhost/","browser":"0123456789abcdef0123456789abcdef"}`,
	"set-maintenance": `{"on":false,"page":"<h1>Back soon</h1>"}`,
	"restart":         `{"types":["web"]}`,
	"stop":            `{"types":["web"],"start":true}`,
	"adjust-process": `{"memory_bytes":67108864,"cpu_milli":100,"reserved_bytes":33554432,"cpu_limit_milli":500,"swap_bytes":67108864,` +
		`"restart_bytes":50331648,"port":80,"check":{"kind":"http","path":"/up","boot_ns":1000000000,` +
		`"interval_ns":1000000000,"timeout_ns":1000000000,"failures":2}}`,
	"set-job":           `{"command":"ok","cron":"@daily","timezone":"UTC","concurrency":"forbid","timeout_ns":60000000000}`,
	"start-run":         `{"command":["ok"],"env":{"LEVEL":"info"}}`,
	"local-environment": `{"program":"npm","env":{"LEVEL":"info"},"port":3000,"tunnels":[{"link":"shop.internal","port":80,"local":20000,"to":"shop","kind":""}]}`,
	"purge-cache":       `{"paths":["/blog/*"]}`,
	"free-disk":         `{"keep_releases":5}`,
	"change-settings":   `{"set":{"build-time":"30m"}}`,
	"change-config":     `{"set":{"KEY":"value","REF":"${KEY}"},"templates":["REF"],"unset":["SECRET"]}`,
	"create-token":      `{"name":"ci","scope":"deploy","restriction":"agent","apps":["blog"],"password":"","ttl_ns":3600000000000}`,
	"login":             `{"name":"maria","session":true}`,
	"create-login-link": `{}`,
	"logout":            `{}`,
	"start-device":      `{"name":"laptop"}`,
	"get-device-token":  `{"secret":"hunter2"}`,
	"allow-device":      `{}`,
	"add-domain":        `{"host":"other.example.com","redirect":"blog.localhost","port":0,"path":"","strip":false,"redirect_url":""}`,
	"open-udp-port":     `{"target":22,"allow":["192.0.2.0/24"]}`,
	"open-port":         `{"target":22,"allow":["192.0.2.0/24"]}`,
	"rollback":          sampleRetry,
	"backup":            `{"passphrase":"correct horse","images":true}`,
	"deploy":            `{"image":"busybox:latest","canary":"10%","fresh":false,"rehearse":"","config":{"set":{"A":"b","REF":"${A}"},"templates":["REF"],"unset":["NONE"]},` + sampleSettings + `}`,
	"preview-deploy":    `{"image":"busybox:latest","canary":"10%","fresh":false,"rehearse":"","config":{"set":{"A":"b","REF":"${A}"},"templates":["REF"],"unset":["NONE"]},` + sampleSettings + `}`,
	"preview": `{"unlink":"shop","rollback":` + sampleRetry + `,"restart":{"types":["web"]},` +
		`"data_rollback":{"keep_config":false,"to":1,"before":2,"databases":["shop"],"volumes":["data"],"if_plan":"0123456789abcdef"},` +
		`"job":{"name":"report","set":{"command":"ok","cron":"@daily","timezone":"UTC","concurrency":"forbid","timeout_ns":60000000000}},` +
		`"promote":{"from":"shop","release":1,"canary":"10%","anyway":false,"rehearse":"isolated"},"config":{"set":{"A":"b","REF":"${A}"},"templates":["REF"],"unset":["B"]},` +
		`"link":{"to":"shop","variable":"URL","replace":false,"databases":["queue"],"pool":false}}`,
	"rebuild":               `{"since":"2026-01-02T15:04:05Z","latest":false}`,
	"link":                  `{"to":"missing","variable":"API_URL","replace":false,"databases":["queue"],"pool":false}`,
	"create-service":        `{"name":"blog","kind":"postgres","version":"17","plan":"tiny","reuse":false,"node":"","disk":"","cache":false,"standby":false,"sync":false,"extensions":["pgvector"],"connections":20,"settings":{"work_mem":"8MB"},"project":"","for":"","from":"","to":"2026-01-02T03:04:05Z"}`,
	"rotate-password":       `{}`,
	"change-standby":        `{"action":"off","node":"","accept_loss":false}`,
	"upgrade-service":       `{"action":"finish","version":"18","name":"next","extensions":["pgvector"],"offline":false,"skip_comparison":false,"confirm":"next"}`,
	"back-up-volume":        `{"action":"off"}`,
	"copy-volume":           `{"action":"clone","name":"copy","node":"","disk":"","in_place":false,"empty":false,"from":"","to":"2026-01-02T03:04:05Z"}`,
	"set-backup-storage":    `{"bucket":{"url":"http://127.0.0.1","key_id":"id","region":"","ca":""},"secret":"hunter2"}`, // without a bucket's name nothing is sent
	"scale-service":         `{"plan":"tiny","connections":20,"settings":{"work_mem":"8MB"}}`,
	"create-volume":         `{"name":"data","node":"node-1","location":{"disk":"","directory":""}}`,
	"attach-volume":         `{"process":"web","path":"/data","share":false}`,
	"keep-files":            `{"paths":["/app/a.db"],"process":"web","from":""}`,
	"adopt-volume":          `{"app":"blog","name":"found","node":"node-1"}`,
	"accept-volume-loss":    `{"confirm":"data"}`,
	"update-node":           `{"schedule":"cordoned","set_labels":{"disk":"ssd"},"unset_labels":["old"]}`,
	"create-join":           `{"role":"agent","ttl_ns":3600000000000}`,
	"check-join":            `{"id":"000000000000","secret":"s","role":"agent","address":"127.0.0.1:7443"}`,
	"plan-cluster-upgrade":  `{"sums":"no checksums","signature":"no signature"}`,
	"start-cluster-upgrade": `{"sums":"no checksums","signature":"no signature"}`,
	"add-certificate":       `{"certificate":"no PEM text","key":"none either","chain":"nor here"}`,
	// The tests' domain is private, so that no provider is ever asked anything.
	"set-dns-account": `{"provider":"route53","key_id":"AKIAEXAMPLE","server":"","secret":"hunter2"}`,
	"join":            `{"id":"000000000000","secret":"s","csr":"","role":"agent","name":"n","zone":"a","address":"10.0.0.1:7443"}`,

	"create-user":     `{"name":"maria","full_name":"Maria","role":"viewer","apps":{"blog":"owner"},"projects":{"site":"owner"}}`,
	"update-user":     `{"full_name":"Maria","role":"viewer","apps":{"blog":"owner"},"unlink":true}`,
	"set-access":      `{"role":"viewer"}`,
	"invite-user":     `{}`,
	"reset-login":     `{}`,
	"create-session":  `{"user":"maria","password":"hunter2","name":"Firefox"}`,
	"change-password": `{"old":"hunter2","new":"hunter2"}`,

	"start-codes":          `{}`,
	"turn-on-codes":        `{"ticket":"hunter2","code":"123456"}`,
	"turn-off-codes":       `{"code":"123456"}`,
	"renew-recovery-codes": `{"code":"123456"}`,
	"ask-passkey":          `{"origin":"https://apps.example.com"}`,
	"start-passkey":        `{"origin":"https://apps.example.com"}`,
	"add-passkey":          `{"ticket":"hunter2","answer":"{}","name":"laptop","password":"hunter2"}`,
	"use-passkey":          `{"ticket":"hunter2","answer":"{}","user":"maria","name":"Firefox"}`,
	"finish-session":       `{"user":"maria","ticket":"hunter2","code":"123456","name":"Firefox"}`,

	"set-alert-rule":     `{"query":"up == 0","for_ns":60000000000,"severity":"warning","summary":"it is down"}`,
	"check-alert-rule":   `{"query":"up == 0","for_ns":60000000000,"severity":"warning","summary":"it is down"}`,
	"switch-alert-rule":  `{"off":true}`,
	"silence-alerts":     `{"for_ns":3600000000000,"labels":{"node":"h1"},"reason":"the host gets new disks"}`,
	"test-alert-targets": `{"target":"ops"}`,
	// Its URL names no host, so that no target is ever there to be told anything.
	"set-alert-target": `{"kind":"webhook","url":"https://","to":"ops@example.com","from":"ops@example.com","smtp":"mail.example.com:587","user":"paas","password":"secret","ca":"","deploys":false}`,
	// Its address names no host, so that no provider is ever asked anything.
	"set-provider": `{"issuer":"https://","github":false,"scopes":["email"],"name":"Example","client_id":"paas","client_secret":"hunter2","ca":"","groups":[{"group":"ops","role":"operator","app":"blog"}],"groups_claim":"groups","default":"viewer","domains":["example.com"],"trust_email":true,"session_ns":3600000000000}`,
	// The issuer names no host and the repository's ID is missing, so that no attack makes the server contact an issuer.
	"create-ci-rule":    `{"name":"ci","scope":"deploy","apps":["blog"],"password":"","ttl_ns":3600000000000,"issuer":"https://","claims":{"ref":"refs/heads/main"},"ca":""}`,
	"exchange-id-token": `{"id_token":"hunter2","rule":"ci"}`,
	"add-ssh-key":       `{"public_key":"hunter2","name":"laptop","read_only":true,"apps":["blog"],"password":"","ttl_ns":3600000000000}`,
	// Neither URL names a host, and no state is valid, so that GitHub is never contacted.
	"create-github-manifest": `{"url":"https://","organization":"acme","redirect":"https://"}`,
	"create-github-app":      `{"code":"hunter2","state":"s"}`,
	// No provider is set, so that none is asked.
	"begin-sign-in":  `{"redirect":"https://paas.example.com/login/provider/answer"}`,
	"finish-sign-in": `{"question":"q","code":"c","state":"s","name":"Firefox"}`,
	// The fake builder rejects this password, and contacts no registry.
	"promote":            `{"from":"none","release":1,"canary":"10%","anyway":true,"rehearse":"isolated"}`,
	"set-reviews":        `{"inherit":["NONE"],"max":3,"copy_data":true}`,
	"deploy-review":      `{"id":"12"}`,
	"destroy-review":     `{"id":"12"}`,
	"approve-review":     `{"id":"12","commit":"4f2c9e1"}`,
	"add-registry-login": `{"registry":"example.com","app":"blog","username":"ci","password":"wrong"}`,
	// Both the URL and the token are invalid, so that no single change makes the server connect anywhere.
	"set-source": `{"url":"none://git.example.com/a","token":"hunter2 x","username":"ci","ca":"","branch":"main","forge":"gitea",` +
		`"github_app":false,"after":["ci"],"files":["compose.yaml"],"no_hook":false,"paused":false,"folder":"api","build":{` + sampleBuild + `}}`,
	"deploy-git": `{"url":"none://git.example.com/a","token":"hunter2 x","username":"ci","ca":"","ref":"main",` +
		`"description":"d","canary":"10%","fresh":false,"no_test":false,"dry_run":false,"rehearse":"isolated",` + sampleSettings + `}`,
	"inspect-repository": `{"url":"none://git.example.com/a","token":"hunter2 x","username":"ci","ca":"","branch":"main",` +
		`"folder":"api","github_app":false,"build":{` + sampleBuild + `}}`,
	"add-catalog":    `{"name":"acme","url":"none://git.example.com/a","token":"hunter2 x","username":"ci","ca":"","branch":"main"}`,
	"update-source":  `{"paused":true}`,
	"create-project": `{"name":"site","adopt":["blog"]}`,
	"update-project": `{"protected":false,"add":["blog"],"remove":"blog","title":"Shop","restore_config":false}`,
	"approve-commit": `{"id":"4f2c9e1d8b7a"}`,
	"plan-clone":     `{"from":"site","environment":"staging","inherit":["A"],"copy_data":true,"if_plan":"4f2c9e1d8b7a"}`,
	"plan-promotion": `{"from":"site","to":"none","releases":{"web":1},"anyway":false}`,

	"set-update-policy": `{"policy":"off","schedule":"0 3 * * sun","timezone":"UTC"}`,
	// The scheme is wrong, so that no attack makes the server send anything anywhere.
	"add-drain": `{"name":"logs","app":"blog","sources":["build"],"url":"none://logs.example.com","headers":{"X-Team":"a"},"ca":""}`,
}

// appRoutes maps the routes of a project to those of an app that take the same body.
var appRoutes = strings.NewReplacer("create-project-app", "create-app", "create-project-service", "create-service",
	"change-project-config", "change-config", "project-access", "access",
	"project-source", "source", "project-review", "review")

var labelName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// tamed says why value may stand in field after all; "" if it may not.
func tamed(a *attack) string {
	text := strings.TrimPrefix(a.value, "text ")
	isText := text != a.value
	line := isText && cluster.ValidateLine("name", text) == nil
	switch key := strings.NewReplacer("check-alert-rule", "set-alert-rule", "preview-deploy", "deploy").Replace(appRoutes.Replace(a.name)) + " " + a.field; {
	case a.value == "json null" && a.optional:
		return "as if it were not there"
	case (key == "keep-files body.process" || key == "keep-files body.from") && (isText && text == "" || a.value == `json ""`):
		return "as if it were not there"
	case strings.HasSuffix(a.field, ".templates") && a.value == "json []", key == "create-user body.projects" && a.value == "json {}":
		return "documented as none"
	case a.name == "set-update-policy" && (a.value == "json {}" && a.field == "body" || a.field != "body" && (text == "" || a.value == `json ""`)):
		return "empty settings keep their values"
	case a.name == "local-environment" && validLocalField(a.field, a.value, text, isText):
		return "it is valid, or the server sets it"
	case key == "create-project body.name" && isText && cluster.ProjectName(text).Validate() == nil:
		return "projects may be named so"
	case (a.field == "path app" || a.field == "query app" || key == "create-app body.name" || key == "create-service body.name" || key == "rename-app body.name" || key == "create-token body.apps[0]") && isText && cluster.AppName(text).Validate() == nil:
		return "apps may be named so"
	case (a.field == "path volume" || key == "create-volume body.name") && isText && cluster.VolumeName(text).Validate() == nil:
		return "volumes may be named so"
	case key == "create-volume body.node" && (text == "" || a.value == `json ""`), key == "create-join body.ttl_ns" && a.value == "json 0":
		return "documented as the default"
	case (key == "login body.session" || key == "create-service body.standby" || key == "create-service body.sync") && a.value == "json true", (key == "create-login-link body" || key == "logout body") && a.value == "json {}":
		return "valid as it is"
	case (key == "add-domain body.host" || a.field == "path host") && cluster.Hostname(text).Validate() == nil:
		return "hosts may be named so"
	case (a.field == "path user" || key == "create-user body.name") && isText && cluster.UserName(text).Validate() == nil:
		return "people may be named so"
	case strings.HasSuffix(key, "-user body.full_name") && (line || text == "" || a.value == `json ""`), strings.HasSuffix(key, "-user body.apps") && a.value == "json {}":
		return "documented as none, or free text"
	case key == "start-run body.command[0]" && (isText && text != "" && !strings.ContainsRune(text, 0) || a.value == `json "\ud800"`), key == "start-run body.env" && a.value == "json {}":
		return "any word may be a command"
	case (key == "change-config body.set key" || key == "start-run body.env key") && cluster.ValidateConfigKey(text) == nil:
		return "variables may be named so"
	case (key == "search-logs query query" || key == "get-metrics query query" || key == "search-logs query grep") && utf8.ValidString(text) && !strings.ContainsRune(text, 0):
		_, err := regexp.Compile(text)
		return map[bool]string{true: "it is a text to look for"}[err == nil || a.field == "query query"]
	case key == "set-alert-rule path name" && cluster.AlertName(text).Validate() == nil:
		return "rules may be named so"
	case key == "set-alert-rule body.query" && (a.value == `json "\ud800"` || isText && strings.TrimSpace(text) != "" && len(text) < 4000 && cluster.ValidateQuery(text) == nil), key == "set-alert-rule body.summary" && line:
		return "the query is for the stores to judge, and the summary for people"
	case key == "set-alert-rule body.severity" && (text == "" || a.value == `json ""`), (key == "set-alert-rule body.for_ns" || key == "silence-alerts body.for_ns") && a.value == "json 0":
		return "documented as the default, or as none"
	case key == "silence-alerts body.reason" && (line || text == "" || a.value == `json ""`):
		return "documented as none, or free text"
	case (key == "switch-alert-rule body.off" || key == "backup body.images") && a.value == "json true":
		return "it is a truth value"
	case key == "silence-alerts body.labels" && a.value == "json {}", key == "silence-alerts body.labels key" && labelName.MatchString(text):
		return "metrics have such labels"
	case key == "silence-alerts body.labels.node" && (isText && len(text) <= 200 && utf8.ValidString(text) || strings.HasPrefix(a.value, `json "`)):
		return "labels have any value"
	case key == "set-reviews body" && a.value == "json {}", key == "set-reviews body.inherit" && a.value == "json []":
		return "all of it is optional"
	case key == "set-reviews body.inherit[0]" && text == "*":
		return "it is a pattern"
	case key == "set-autoscale body.target" && a.value == "json 1.5":
		return "a replica may take a part of one"
	case key == "set-autoscale body.schedule" && a.value == "json []":
		return "documented as none"
	case key == "set-autoscale body.query" && (isText && cluster.ValidateLine("query", text) == nil || a.value == `json "\ud800"`):
		return "the stores judge it, where there are any"
	case key == "search-logs query type" && cluster.ProcessType(text).Validate() == nil:
		return "process types may be named so"
	case key == "deploy body.image" && cluster.ValidateImageRef(text) == nil:
		return "images may be named so"
	case (key == "change-config body.unset" || key == "restart body.types" || key == "stop body.types") && a.value == "json []", key == "change-config body.set" && a.value == "json {}":
		return "documented as none"
	case (key == "open-port body.target" || key == "open-udp-port body.target" || key == "add-domain body.port") && a.value == "json 0":
		return "documented as the default"
	case key == "add-domain body.path" && isText && (cluster.Domain{Path: text}).ValidatePath() == nil:
		return "it is a valid path, or none"
	case (strings.HasPrefix(key, "add-domain body.redirect") || key == "add-domain body.path") && (text == "" || a.value == `json ""`):
		return "the app itself answers"
	case key == "set-maintenance body.on" && a.value == "json true", key == "set-maintenance body.page" && (text == "" || a.value == `json ""` || cluster.ValidatePage(text) == nil):
		return "it is a truth value, the router's page, or HTML"
	case key == "restart body" && a.value == "json {}", key == "stop body" && a.value == "json {}", key == "stop body.start" && a.value == "json true", key == "rollback body" && a.value == "json {}", key == "rebuild body" && a.value == "json {}", key == "deploy body.fresh" && a.value == "json true", key == "update-app body" && a.value == "json {}", key == "create-app body" && a.value == "json {}":
		return "all of it is optional"
	case key == "create-app body.name" && (text == "" || a.value == `json ""`):
		return "the server chooses a name"
	case strings.HasSuffix(key, "body.deploy_branch") && (text == "" || a.value == `json ""`):
		return "back to the default"
	case strings.HasSuffix(key, "body.deploy_branch") && isText && cluster.ValidateBranch(text) == nil:
		return "git knows such branches"
	case (strings.HasSuffix(key, ".worker") || strings.HasSuffix(key, ".git_history")) && a.value == "json true":
		return "it is a truth value"
	case strings.Contains(key, " body.build") || strings.Contains(key, " body.settings"):
		return validSetting(a.field[strings.LastIndex(a.field, ".")+1:], a.value)
	case key == "deploy header Paas-Settings" && strings.TrimSpace(text) == "":
		return "as if it were not there"
	case key == "update-app body.folder" && (a.value == `json ""` || isFolder(text)):
		return "folders may be named so"
	case key == "change-settings body.set.build-time" && (isText && text == "" || a.value == `json ""`):
		return "an empty value restores the default"
	case (key == "change-config body.set.KEY" || key == "start-run body.env.LEVEL") && (isText && !strings.ContainsRune(text, 0) || a.value == `json ""` || a.value == `json "\ud800"`):
		return "values are free text"
	case key == "backup body.passphrase" && text != "" && (isText || a.value == `json "\ud800"`):
		return "so are passphrases"
	case (key == "create-token body.name" || key == "login body.name") && line:
		return "names of tokens are for people"
	case key == "deploy header Paas-Description" && (line || text == ""):
		return "so are descriptions"
	case key == "deploy header Paas-Canary" && text == "", key == "deploy body.canary" && (text == "" || a.value == `json ""`):
		return "then paas.toml says whether there is a canary"
	case (key == "deploy header Paas-App-Folder" || key == "deploy header Paas-Fresh" || key == "deploy header Paas-No-Test") &&
		(strings.TrimSpace(text) == "" || text == "true"):
		return "it is true or absent"
	case key == "deploy header Paas-Commit" && text == "":
		return "not every tree has a commit"
	case key == "create-token body.ttl_ns" && a.value == "json 0", key == "rollback body.to" && a.value == "json 0":
		return "documented as the default"
	case strings.HasPrefix(a.field, "query ") && text == "" && isText && a.field != "query confirm":
		return "as if it were not there"
	case a.field == "header Last-Event-ID" && strings.TrimSpace(text) == "":
		return "as if it were not there"
	case (a.field == "query limit" || a.field == "query lines" || a.field == "query since") && (text == "0" || text == "null"):
		return "documented as the default"
	case a.field == "query lines" && text == "-1":
		return "documented as none"
	case a.field == "query follow" && text == "true":
		return "it is a truth value"
	case a.name == "set-autoscale" && a.value == "json 0" && a.field != "body.max":
		return "documented as no target, or as the default"
	case a.name == "change-traffic" && strings.Contains(key, "headers[") && isText && servertest.ErrorOf(cluster.ParseHeaders([]string{text})) == nil,
		a.name == "change-traffic" && (text == "" || a.value == `json ""` || a.value == "json []" || a.value == "json true"):
		return "documented as the way to take a rule away, or valid"
	case a.name == "change-traffic" && strings.Contains(key, "agents[") && isText && servertest.ErrorOf(cluster.ParseDeniedAgents([]string{text})) == nil,
		a.name == "change-traffic" && strings.Contains(key, "paths[") && text == "/etc/passwd",
		a.name == "change-traffic" && strings.HasSuffix(key, "block") && a.value == "json {}":
		return "it is a valid change of a denylist"
	case key == "change-traffic body.except[0]" && text == "/etc/passwd":
		return "it is a valid URL path"
	case key == "change-traffic body.user" && cluster.UserName(text).Validate() == nil, key == "change-traffic body.password" && isText && len(text) >= 8 && len(text) <= 200 && utf8.ValidString(text):
		return "people may be named so, and passwords are free text"
	case key == "purge-cache body" && a.value == "json {}", key == "purge-cache body.paths" && a.value == "json []", key == "purge-cache body.paths[0]" && text == "/etc/passwd":
		return "no path means all, and any path may be an address"
	case key == "create-token body.password" && (isText && text == "" || a.value == `json ""`):
		return "it is optional"
	case key == "set-job path job" && cluster.ProcessType(text).Validate() == nil:
		return "jobs may be named so"
	case key == "set-job body.command" && (isText && strings.TrimSpace(text) != "" && len(text) <= 4096 && !strings.ContainsRune(text, 0) || a.value == `json "\ud800"`):
		return "commands are free text"
	case key == "set-job body.timeout_ns" && a.value == "json 0",
		(key == "set-job body.timezone" || key == "set-job body.concurrency") && (isText && text == "" || a.value == `json ""`):
		return "documented as the default"
	case a.name == "adjust-process" && a.field != "body" && (a.value == "json 0" || a.value == "json {}"):
		return "zero fields keep their values"
	case a.name == "adjust-process" && a.value == "json -1" && slices.Contains([]string{"body.cpu_milli", "body.cpu_limit_milli", "body.swap_bytes", "body.restart_bytes"}, a.field):
		return "it turns the setting off"
	case strings.HasPrefix(key, "create-volume body.location") && (a.field == "body.location" && a.value == "json {}" || a.value == `json ""` || isText && text == ""):
		return "it is the default disk"
	case key == "adjust-process body.check.path" && (text == "" || a.value == `json ""` || cluster.ValidateCheckPath(text) == nil):
		return "any path may be checked"
	case key == "deploy body.config" && a.value == "json {}", key == "deploy body.config.unset" && a.value == "json []":
		return "no change of the config"
	case key == "export-project query project" && text == "", key == "export-project query project" && cluster.ProjectName(text).Validate() == nil:
		return "projects may be named so"
	case key == "list-events query action" && (text == "" || api.EventQuery{Action: strings.Split(text, ",")}.Validate() == nil):
		return "actions may be named so"
	case line && (a.field == "query search" || key == "list-all-volumes query node" ||
		strings.HasPrefix(a.name, "list-app") && (a.field == "query name" || a.field == "query linked_to") ||
		slices.Contains([]string{"list-nodes query zone", "list-nodes query label", "list-nodes query id"}, key)):
		return "a filter may be any line of text"
	case (key == "list-nodes query usage" || key == "list-all-volumes query app_gone" || key == "list-events query permanent" ||
		key == "list-unsaved-files query copies") && text == "true":
		return "it is a boolean"
	case key == "scale body.changes[0].relative" && a.value == "json true":
		return "it is a truth value"
	case key == "scale body.changes[0].quantity" && a.value == "json 0":
		return "scaling to nothing is allowed"
	}
	return ""
}

// validSetting is tamed for a field of api.DeploySettings.
func validSetting(field, value string) string {
	text, isText := strings.CutPrefix(value, "text ")
	s := map[string]api.DeploySettings{"start_command": {BuildChange: api.BuildChange{StartCommand: &text}}, "check_path": {CheckPath: text},
		"build_command": {BuildChange: api.BuildChange{BuildCommand: &text}}, "dockerfile": {BuildChange: api.BuildChange{Dockerfile: &text}}}
	text = strings.ToValidUTF8(text, "\ufffd") // as JSON carries it
	if setting, known := s[field]; known && isText && setting.Validate() == nil ||
		slices.Contains([]string{"json {}", "json 0", `json ""`, `json "\ud800"`}, value) {
		return "commands and paths are free text, and zero fields keep their values"
	}
	return ""
}

// attacks returns every attack on an operation.
func (d *description) attacks(method, path, name string) []*attack {
	op := d.Paths[path][method]
	base := attack{method: strings.ToUpper(method), path: path, name: name, query: url.Values{}, header: http.Header{}, body: bodies[appRoutes.Replace(name)],
		params: map[string]string{"app": "blog", "id": "b-1", "key": "SECRET", "host": "shop.example.com", "version": "1", "type": "web", "job": "cleanup", "name": "node-down", "user": "sam", "port": "2222",
			"project": "site", "other": "none"}}
	switch name {
	case "destroy-app":
		base.query.Set("confirm", "blog")
	case "remove-domain-path":
		base.query.Set("path", "/api")
	case "get-metrics":
		base.query = url.Values{"query": {"up"}, "start": {"2026-01-02T15:04:05Z"}, "end": {"2026-01-02T15:04:06Z"}, "step": {"1"}}
	case "revoke-token":
		base.params["id"] = "000000000000"
	}
	if base.body != "" {
		base.media = "application/json"
	}
	out := base.extra()
	for _, p := range op.Parameters {
		for _, v := range hostile {
			if a := base.with(p.In+" "+p.Name, "text "+v); a.place(p.In, p.Name, v) {
				out = append(out, a)
			}
		}
	}
	for media, content := range op.RequestBody.Content {
		if media == "application/json" {
			var v any
			if json.Unmarshal([]byte(base.body), &v) != nil {
				panic("no sample body for " + name + ": add one to badinput_attacks_test.go")
			}
			out = append(out, d.inBody(base, content.Schema, v)...)
		}
	}
	return out
}

func (a attack) with(field, value string) *attack {
	a.field, a.value = field, value
	a.params, a.query, a.header = maps.Clone(a.params), maps.Clone(a.query), a.header.Clone()
	return &a
}

// place puts v where a parameter belongs; false if HTTP cannot carry it.
func (a *attack) place(in, name, v string) bool {
	switch in {
	case "path":
		a.params[name] = v
		return v != "" // that is another path
	case "query":
		a.query[name] = []string{v}
	case "header":
		if strings.ContainsFunc(v, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return false
		}
		a.header.Set(name, v)
		if name == "Paas-Commit" || name == "Paas-Description" || name == "Paas-Canary" {
			a.media, a.body = "application/gzip", "no archive"
		}
	}
	return true
}

// extra are attacks on what every route has: its query, media type and body as a whole.
func (a attack) extra() []*attack {
	unknown := a.with("query ?", "an unknown key")
	unknown.query.Set("zz", "1")
	twice := a.with("query ?", "traversal in a name")
	twice.query.Set("../../x", "1")
	out := []*attack{unknown, twice}
	if a.body == "" {
		return out
	}
	for _, media := range []string{"", "text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x", "application/json/../x",
		"application/JSONP", strings.Repeat("a", 9_000) + "/b"} {
		m := a.with("header Content-Type", "text "+media)
		m.media = media
		out = append(out, m)
	}
	for _, body := range append(wrong, "", a.body+a.body, strings.Repeat(" ", 1<<20)+a.body, "\ufeff"+a.body, "\x00"+a.body) {
		b := a.with("body", "json "+body)
		b.body = body
		out = append(out, b)
	}
	return out
}

// inBody attacks every field that the schema knows, wherever in the body it is.
func (d *description) inBody(base attack, s schema, root any) []*attack {
	const mark = "@@here@@"
	var out []*attack
	optional := false
	send := func(where, value, raw string) {
		text, _ := json.Marshal(root)
		a := base.with(where, value)
		a.optional = optional
		a.body = strings.Replace(string(text), `"`+mark+`"`, raw, 1)
		out = append(out, a)
	}
	values := func(where string) {
		for _, v := range hostile {
			send(where, "text "+v, quoted(v))
		}
		for _, v := range wrong {
			send(where, "json "+v, v)
		}
	}
	var walk func(s schema, v any, where string)
	walk = func(s schema, v any, where string) {
		for s.Ref != "" {
			s = d.Components.Schemas[strings.TrimPrefix(s.Ref, "#/components/schemas/")]
		}
		switch v := v.(type) {
		case map[string]any:
			for n := range s.Properties {
				if _, ok := v[n]; !ok {
					panic(base.name + ": the sample body has no " + where + "." + n + ": add it in badinput_attacks_test.go")
				}
			}
			for n, old := range v {
				v[n] = mark
				optional = s.Properties != nil && !slices.Contains(s.Required, n)
				values(where + "." + n)
				optional = false
				v[n] = old
				walk(s.Properties[n], old, where+"."+n)
			}
			for _, n := range hostile {
				if _, ok := v[n]; !ok {
					v[mark] = "hunter2"
					send(where+" key", "text "+n, quoted(n))
					delete(v, mark)
				}
			}
		case []any:
			old := v[0]
			v[0] = mark
			values(where + "[0]")
			v[0] = old
			walk(*s.Items, old, where+"[0]")
		}
	}
	walk(s, root, "body")
	return out
}

// quoted is v as a JSON string, with bytes that are no UTF-8 kept.
func quoted(v string) string {
	text, _ := json.Marshal(v)
	return strings.ReplaceAll(string(text), "bad\ufffd\ufffd", "bad\xff\xfe")
}

func isFolder(text string) bool {
	_, err := cluster.ParseFolder(text)
	return err == nil
}

// validLocalField reports whether a field of api.LocalRequest may have a value.
func validLocalField(field, value, text string, isText bool) bool {
	switch field {
	case "body.program":
		return isText && cluster.ValidateLine("program", text) == nil
	case "body.env key":
		return cluster.ValidateConfigKey(text) == nil
	case "body.env.LEVEL", "body.tunnels[0].to", "body.tunnels[0].kind":
		return isText && !strings.ContainsRune(text, 0) || isText && field != "body.env.LEVEL" || strings.HasPrefix(value, `json "`)
	case "body.tunnels[0].link":
		return cluster.Hostname(text).Validate() == nil
	case "body.port", "body.tunnels[0].port", "body.tunnels[0].local":
		return value == "json 0"
	}
	return field == "body.env" && value == "json {}" || field == "body.tunnels" && value == "json []"
}
