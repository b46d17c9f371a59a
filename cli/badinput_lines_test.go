//go:build slow

package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/auth"
	"paas/cli/clitest"
	"paas/cli/command"
	"paas/cluster"
)

// badLine is one command line with one bad value in one field.
type badLine struct {
	path  string   // of the command
	field string   // "argument 0", "--app"
	flag  cli.Flag // nil if the field is none
	value string
	words []string
}

// goodLines are what would work; bad ones differ from one in one field. Flags are
// written --name=value.
var goodLines = map[string][]string{
	"sample": {"hello"}, "apps": {}, "apps list": {}, "apps create": {"extra", "--no-remote"}, "apps info": {"blog"},
	"apps update": {"--deploy-branch=main"}, "apps rename": {"shop", "extra"},
	"apps destroy": {"shop", "--confirm=shop"}, "deploy": {"."}, "build": {".", "--explain"}, "open": {"--print"},
	"status": {}, "top": {}, "metrics": {"up"}, "maintenance": {}, "maintenance show": {}, "maintenance on": {},
	"maintenance off": {}, "ps": {}, "ps list": {}, "ps stop": {"web", "--detach"},
	"ps start": {"web", "--detach"}, "logs": {"web"}, "releases": {}, "releases list": {}, "releases diff": {"v1", "v2"},
	"releases info": {"v1"}, "releases output": {"v1"}, "builds": {}, "builds list": {}, "builds log": {"b-1"},
	"builds cancel": {"b-1"}, "deployments": {}, "deployments list": {}, "deployments retry": {"d-1", "--detach"},
	"deployments watch": {"d-1"}, "deployments cancel": {"d-1"}, "deployments promote": {"d-1"}, "events": {},
	"config": {}, "config list": {}, "config set": {"LEVEL=info"},
	"config unset": {"SECRET"}, "config get": {"SECRET"}, "config import": {".env"}, "config export": {}, "whoami": {},
	"scale": {"web=2", "--detach"}, "autoscale": {}, "autoscale show": {}, "autoscale set": {"web", "--cpu=70"},
	"autoscale explain": {"web"}, "autoscale history": {}, "autoscale off": {"web"}, "traffic": {},
	"traffic show": {}, "traffic set": {"--rate=20/s"}, "traffic unset": {"rate"},
	"traffic clients": {}, "traffic block": {"192.0.2.66"}, "traffic unblock": {"192.0.2.66"},
	"restart": {"web", "--detach"}, "rollback": {"v1", "--yes"}, "rebuild": {"--detach"},
	"domains": {}, "domains list": {}, "domains add": {"other.example.com"}, "domains remove": {"shop.example.com"},
	"ports": {}, "ports list": {}, "ports open": {"2222:22", "--allow=192.0.2.0/24"}, "ports close": {"2222"},
	"certs": {}, "certs list": {}, "certs add": {"cert.pem", "key.pem"}, "certs remove": {"0123456789ab"},
	"certs dns": {}, "certs dns show": {}, "certs dns set": {"cloudflare", "--secret=hunter2"}, "certs dns remove": {},
	"volumes": {}, "volumes list": {}, "volumes info": {"data"}, "volumes create": {"extra"},
	"volumes keep": {"/app/a.db", "--process=web", "--detach"}, "volumes unsaved": {},
	"volumes attach": {"spare", "/data", "--process=web", "--detach"}, "volumes detach": {"data", "--detach"},
	"volumes destroy": {"spare", "--confirm=spare"},
	"local":           {"--", "true"}, "databases pull": {"db", "blog_dev"},
	"run": {"--", "true"}, "cp": {"file", "web.1:/tmp/"}, "proxy": {"5432"}, "runs": {}, "runs list": {},
	"jobs": {}, "jobs list": {}, "jobs history": {"cleanup"}, "jobs run": {"cleanup", "--detach"},
	"jobs set": {"cleanup", "@daily", "ok"}, "jobs remove": {"cleanup"},
	"tasks": {}, "tasks list": {}, "tasks watch": {"k3vq7xw2m5ab"}, "tasks cancel": {"k3vq7xw2m5ab"},
	"runs stop": {"run.4711"}, "jobs runs": {}, "jobs cancel": {"run.4711"}, "builds explain": {"."}, "exec": {"web.1", "--", "true"},
	"settings": {}, "settings list": {}, "settings set": {"build-time=30m"}, "settings unset": {"build-time"},
	"nodes offer": {"missing"}, "nodes withdraw": {"missing"},
	"nodes": {}, "nodes list": {}, "nodes disk": {"node-1"}, "nodes info": {"node-1"}, "nodes label": {"node-1", "disk=ssd"},
	"nodes cordon": {"node-1"}, "nodes drain": {"node-1"},
	"nodes uncordon": {"node-1"}, "nodes remove": {"node-1", "--yes"}, "token": {}, "token list": {},
	"token create": {"--name=ci"}, "token revoke": {"0123456789ab"}, "join": {}, "join list": {},
	"join create": {"--role=agent"}, "join revoke": {"0123456789ab"},
	"alerts": {}, "alerts list": {}, "alerts add": {"busy", "--query=up == 0", "--summary=it is down", "--for=5m"},
	"alerts remove": {"node-down"}, "alerts off": {"node-down"}, "alerts on": {"node-down"},
	"alerts silence": {"node-down", "--for=2h"}, "alerts test": {"ops"}, "alerts targets": {}, "alerts targets list": {},
	"alerts targets remove": {"ops"},
	"alerts targets add":    {"ops", "--webhook=https://alerts.example.com/hook"},
	"agent":                 {"--data=agent", "--listen=127.0.0.1:0"}, "backup create": {}, "backup restore": {"file"},
	"backup verify": {"file"}, "backup list": {"file"}, "backup extract": {"file", "db", "files"},
	"cluster export": {}, "cluster status": {}, "cluster recover": {"--data=server", "--yes"}, "doctor": {}, "trust": {},
	"cluster upgrade": {"v1", "--from=missing"}, "upgrade-watchdog": {}, "cluster what-if": {},
	// Two missing files, so that no line with one changed field starts ssh or touches this host.
	"install":   {"root@vm.invalid", "--binary=missing", "--ssh-config=missing"},
	"uninstall": {"root@vm.invalid", "--binary=missing", "--ssh-config=missing"},
	// Two faults each, so that no line with one changed field contacts a host.
	"import docker": {"root@vm.invalid", "--out=/", "--ssh-config=missing"}, "import heroku": {"No App", "--out=/"},
	"import data": {"missing"},
	"up":          {"--data=up"}, "down": {"--data=up"},
	"server": {"--data=server", "--listen=127.0.0.1:0", "--http=127.0.0.1:0", "--https=127.0.0.1:0"},
	"login":  {"https://127.0.0.1:1", "--token=" + fakeToken}, "context": {}, "context list": {}, "context use": {"test"},
	"context add": {"more", "--server=https://127.0.0.1:1", "--token=" + fakeToken}, "context remove": {"test"},
	"git remote": {"blog"}, "git clone": {"blog"}, "completion": {"bash"}, "version": {},
	"mcp": {}, "mcp install": {"coder"},
	"help": {}, "__complete": {"--", "paas"}, "git-credential": {"get"}, "git-hook": {"pre-receive"},
	"serve-static": {"/nonexistent"}, "finish-static": {}, "routes": {},
	"links": {}, "link": {"blog", "missing"}, "unlink": {"blog", "shop"}, "carry-links": {},
	"links list": {}, "links add": {"blog", "missing"}, "links remove": {"blog", "shop"},
	// The name is taken and no service exists, so that no image is ever asked for.
	"databases": {}, "databases list": {}, "databases create": {"postgres", "blog"}, "databases info": {"db"},
	"databases console": {"db"}, "databases logs": {"db"},
	"databases backup": {"db"}, "databases backups": {"db"}, "databases restore": {"db", "copy"},
	"databases standby": {"db", "on"}, "databases fail-over": {"db"}, "databases rotate": {"db"}, "databases queries": {"db"},
	"databases tables": {"db"}, "databases query": {"db", "select 1"}, "databases locks": {"db"},
	"volumes backup": {"data", "--verify"}, "volumes backups": {}, "volumes restore": {"data", "copy"},
	"volumes clone": {"spare", "copy"}, "volumes move": {"data"},
	"volumes import": {"data", "-"}, "volumes export": {"data", "-"},
	"volumes orphans": {}, "volumes adopt": {"vol-12", "extra"}, "volumes destroy-orphan": {"vol-12", "--confirm=vol-12"},
	"volumes accept-loss": {"data", "--confirm=data"},
	"backup storage":      {}, "backup storage show": {},
	"backup storage set": {"http://127.0.0.1", "--key-id=id", "--secret=hunter2"}, "backup storage remove": {},
	"backup storage key": {},
	"databases scale":    {"db", "--plan=tiny"}, "databases upgrade": {"db"}, "databases export": {"db", "file"},
	"databases config": {"db"},
	"databases import": {"db", "file"}, "databases destroy": {"db", "--confirm=db"},
	"telemetry-stores": {"--memory=1"},
	"users":            {}, "users list": {}, "users invite": {"maria", "--role=developer"},
	"users set": {"maria", "--role=viewer"}, "users remove": {"maria"}, "users reset-login": {"maria"},
	// Its address names no host, so that no server asks a provider anything.
	"users provider": {}, "users provider show": {},
	"users provider set": {"https://", "--client-id=paas", "--default=viewer"}, "users provider remove": {},
	// The issuer names no host and there is no claim, so that no server contacts an issuer.
	"token allow": {"ci", "--issuer=https://"},
	"keys":        {}, "keys list": {}, "keys add": {"missing.pub"}, "keys remove": {"laptop"}, "keys host": {},
	"source github": {}, "source github show": {}, "source github create": {"--url=https://", "--print"},
	"source github remove": {"--yes"},
	"access":               {}, "access list": {}, "access add": {"maria", "--role=viewer"}, "access remove": {"maria"},
	// The scheme is wrong, so that no line makes a server send anything anywhere.
	"cache": {}, "cache list": {}, "cache purge": {"/blog/*"},
	"plan": {"--file=missing.yaml"}, "apply": {"--file=missing.yaml", "--yes"}, "export": {"missing"}, "templates": {"gitea"},
	"promote": {"staging", "blog"}, "reviews": {}, "reviews list": {}, "reviews on": {}, "reviews off": {"--yes"},
	"reviews create": {"12"}, "reviews approve": {"12", "--commit=4f2c9e1"}, "reviews destroy": {"12", "--yes"},
	"projects": {}, "projects list": {}, "projects create": {"shop"}, "projects info": {"shop"}, "projects add": {"shop", "blog"},
	"projects remove": {"shop", "blog"}, "projects clone": {"shop", "staging", "--yes"}, "projects diff": {"shop-staging", "shop"},
	"projects approve": {"shop", "--plan=4f2c9e1d8b7a"}, "projects protect": {"shop"}, "projects rename": {"shop", "Shop"}, "projects unprotect": {"shop"},
	"projects restore-config": {"shop"},
	"projects destroy":        {"shop", "--confirm=shop"},
	"updates":                 {}, "updates list": {}, "updates set": {"--policy=notify"}, "updates start": {},
	"templates catalogs": {}, "templates update": {"acme"}, "templates remove": {"acme"},
	"templates add": {"acme", "none://git.example.com/a", "--username=ci"},
	"registry":      {}, "registry list": {}, "registry login": {"registry.example.com", "--username=ci"},
	"registry logout": {"registry.example.com"}, "ps resize": {"web", "--memory=1G"}, "ps check": {"web", "--path=/up"},
	"ps suggest": {},
	"drains":     {}, "drains list": {}, "drains add": {"none://logs.example.com"}, "drains test": {"logs"},
	"drains remove": {"logs"},
	// The forge is invalid, too, so that no URL is ever fetched.
	"source set": {"none://git.example.com/a", "--forge=other"},
	"source":     {}, "source show": {}, "source check": {}, "source pause": {}, "source resume": {}, "source remove": {},
}

var hostile = clitest.BadInputs()

// few are one of each kind.
var few = []string{"$(id)", "--upload-pack=x", "../..", "a\x00b", "bl\u043eg\u202e", strings.Repeat("a", 10_000),
	"bad\xff\xfe", "-1"}

var unknownFlags = []string{"--zz", "--zz=1", "-%", "--Json", "--json2", "---json", "--=", "--\x00", "--bad\xff",
	"-\u202e", "--" + strings.Repeat("a", 10_000)}

// shape is how a value is put into a word.
type shape struct {
	name string
	in   func(string) string
}

// shapes are those of a field: most words are the value.
func shapes(field string) []shape {
	plain := shape{"", func(v string) string { return v }}
	key := shape{" key", func(v string) string { return v + "=x" }}
	value := shape{" value", func(v string) string { return "KEY=" + v }}
	switch field {
	case "config set", "run --env", "local --env":
		return []shape{plain, key, value}
	case "scale":
		return []shape{plain, {" type", func(v string) string { return v + "=1" }}, {" number", func(v string) string { return "web=" + v }},
			{" step", func(v string) string { return "web+" + v }}}
	}
	return []shape{plain}
}

// tamed says why a value may stand where it stands after all; "" if it may not.
func tamed(l *badLine) string {
	v := l.value
	key := l.path + " " + l.field
	_, notInt := strconv.ParseInt(v, 0, 64)
	switch {
	case v == "" && strings.HasPrefix(l.field, "--") && command.MeansNone(l.flag):
		return "it takes away what was set"
	case isBool(l) && v == "true":
		return "it is a truth value"
	case strings.Contains(l.field, "--num") || l.field == "--lines":
		return unless(notInt != nil || v == "-1" || v == "99999999999999999999", "it is a number")
	case l.field == "--build-cache-days":
		return unless(v != "0x10", "it is a number")
	case l.path == "events" && l.field == "--action":
		return unless(api.EventQuery{Action: strings.Split(v, ",")}.Validate() != nil, "actions may be named so")
	case slices.Contains([]string{"apps", "apps list", "events", "nodes", "nodes list"}, l.path) &&
		(l.field == "--search" || (l.field == "--zone" || l.field == "--label") && strings.TrimSpace(v) != ""):
		return unless(cluster.ValidateLine("filter", v) != nil, "a filter may be any line of text")
	case (l.path == "deploy" || l.path == "apps update") && strings.HasSuffix(l.field, "command"):
		return unless(cluster.BuildSettings{StartCommand: strings.TrimSpace(v)}.Validate() != nil, "commands are free text")
	case l.field == "--dockerfile":
		return unless(cluster.BuildSettings{Dockerfile: v}.Validate() != nil, "files may be named so")
	case slices.Contains([]string{"deploy --port", "ps check --port", "ps check --failures", "reviews on --max"}, key):
		return unless(v != "0x10", "it is a number")
	case key == "ps resize --cpu", key == "ps resize --cpu-limit":
		return unless(v != "1.5", "it is a number of CPUs")
	case key == "ps check --path":
		return unless(v != "/etc/passwd/x", "it is the path of a URL")
	case slices.Contains([]string{"traffic set --deny-agent", "traffic block --agent", "traffic unblock --agent"}, key):
		_, err := cluster.ParseDeniedAgents([]string{v})
		return unless(err != nil, "user agents are free text")
	case slices.Contains([]string{"traffic set --deny-path", "traffic block argument 0", "traffic unblock argument 0"}, key):
		_, err := cluster.ParseDeniedPaths([]string{v})
		return unless(err != nil, "it is the path of a URL")
	case key == "databases pull argument 1":
		return unless(!regexp.MustCompile(`^\w[\w.-]{0,62}$`).MatchString(v), "local databases may be named so")
	case key == "traffic set --header":
		return unless(v != "ext::sh -c id", "it is the header ext with a value")
	case key == "cluster what-if --add" && v == " ":
		return "it adds the default node"
	case slices.Contains(paths, key):
		return unless(strings.ContainsRune(v, 0), "files may be named so")
	case strings.HasSuffix(l.field, " value"):
		return unless(cluster.ValidateConfigValue("KEY", v) != nil, "values are free text")
	}
	if check := grammars[key]; check != nil {
		return unless(check(v) != nil, "it is what the field is for")
	}
	return ""
}

func unless(bad bool, reason string) string {
	if bad {
		return ""
	}
	return reason
}

// paths are fields that take the name of a file or folder of the person's own.
var paths = []string{"trust --out", "down --data", "up --data", "server --data", "agent --data", "backup restore --data",
	"doctor --data", "help --man", "build argument 0", "builds explain argument 0"}

// grammars say which hostile values of a field are in truth good ones. Each is the
// rule that the product itself documents for that field.
var grammars = map[string]func(string) error{
	"apps create argument 0":        func(v string) error { return cluster.AppName(v).Validate() },
	"projects create argument 0":    func(v string) error { return cluster.ProjectName(v).Validate() },
	"sample argument 0":             func(v string) error { return cluster.AppName(filepath.Base(v)).Validate() },
	"apps create --deploy-branch":   cluster.ValidateBranch,
	"apps update --deploy-branch":   cluster.ValidateBranch,
	"apps update --folder":          func(v string) error { _, err := cluster.ParseFolder(v); return err },
	"server --tls-san":              func(v string) error { return cluster.Hostname(strings.ToLower(v)).Validate() },
	"config set argument 0 key":     cluster.ValidateConfigKey,
	"config unset argument 0":       cluster.ValidateConfigKey,
	"local --env key":               cluster.ValidateConfigKey,
	"run --env key":                 cluster.ValidateConfigKey,
	"reviews on --inherit":          func(v string) error { return cluster.ReviewSettings{Inherit: []string{v}}.Validate() },
	"scale argument 0 type":         func(v string) error { return cluster.ProcessType(v).Validate() },
	"ps resize argument 0":          func(v string) error { return cluster.ProcessType(v).Validate() },
	"ps check argument 0":           func(v string) error { return cluster.ProcessType(v).Validate() },
	"autoscale set argument 0":      func(v string) error { return cluster.ProcessType(v).Validate() },
	"autoscale explain argument 0":  func(v string) error { return cluster.ProcessType(v).Validate() },
	"autoscale off argument 0":      func(v string) error { return cluster.ProcessType(v).Validate() },
	"alerts add argument 0":         func(v string) error { return cluster.AlertName(v).Validate() },
	"templates --save":              func(v string) error { return cluster.ValidateLine("file", v) },
	"alerts add --query":            anything, // the servers' stores judge it
	"alerts add --summary":          func(v string) error { return cluster.ValidateLine("summary", v) },
	"alerts silence --reason":       func(v string) error { return cluster.ValidateLine("reason", v) },
	"alerts targets add argument 0": func(v string) error { return cluster.TargetName(v).Validate() },
	"logs argument 0":               func(v string) error { return cluster.ProcessType(v).Validate() },
	"logs --process":                func(v string) error { return cluster.ProcessType(v).Validate() },
	"logs --grep":                   func(v string) error { _, err := regexp.Compile(v); return err },
	"logs --query":                  anything, // the servers' stores judge it
	"metrics argument 0":            anything, // likewise
	"volumes create argument 0":     func(v string) error { return cluster.VolumeName(v).Validate() },
	"volumes keep argument 0":       func(v string) error { return cluster.ValidateKeptPath(strings.TrimSuffix(v, "/")) },
	"volumes keep --process":        func(v string) error { return cluster.ProcessType(v).Validate() },
	"volumes attach argument 1":     cluster.ValidateMountPath,
	"volumes attach --process":      func(v string) error { return cluster.ProcessType(v).Validate() },
	"domains add argument 0":        isDomain,
	"domains add --port":            func(v string) error { _, err := strconv.ParseUint(v, 0, 16); return err },
	"domains remove argument 0":     isDomain,
	"users invite argument 0":       func(v string) error { return cluster.UserName(v).Validate() },
	"users invite --full-name":      func(v string) error { return cluster.ValidateLine("name", v) },
	"access add argument 0":         func(v string) error { return cluster.UserName(v).Validate() },
	"mcp --app":                     func(v string) error { return cluster.AppName(v).Validate() },
	"mcp install argument 0":        command.ValidateContextName,
	"token create --name":           func(v string) error { return cluster.ValidateLine("name", v) },
	"deploy --message":              func(v string) error { return cluster.ValidateLine("name", v) },
	"deploy --health-check":         cluster.ValidateCheckPath,
	"deploy --image":                cluster.ValidateImageRef,
	"traffic set --basic-auth": func(v string) error {
		user, _, _ := strings.Cut(v, ":")
		return cluster.UserName(user).Validate()
	},
	"traffic set --except":      func(v string) error { _, err := cluster.ParseExceptions([]string{v}); return err },
	"cache purge argument 0":    func(v string) error { return cluster.ValidateCachePaths([]string{v}) },
	"deploy --canary":           func(v string) error { _, err := cluster.ParsePercent(v); return err },
	"deploy argument 0":         isFolder,
	"login argument 0":          func(v string) error { _, err := auth.ServerURL(v); return err },
	"login --name":              command.ValidateContextName,
	"context add argument 0":    command.ValidateContextName,
	"context add --server":      func(v string) error { _, err := auth.ServerURL(v); return err },
	"up --domain":               isHost,
	"server --domain":           isHost,
	"server --zone":             func(v string) error { return cluster.ValidateLabel("zone", v) },
	"server --name":             func(v string) error { return cluster.ValidateLine("name", v) },
	"agent --zone":              func(v string) error { return cluster.ValidateLabel("zone", v) },
	"agent --name":              func(v string) error { return cluster.ValidateLine("name", v) },
	"up --build-network":        isWord,
	"server --build-network":    isWord,
	"server --acme-profile":     func(v string) error { return cluster.ValidateLabel("acme-profile", v) },
	"up --host-cpus":            isShare,
	"server --host-cpus":        isShare,
	"agent --host-cpus":         isShare,
	"up --ready-fd":             func(v string) error { _, err := strconv.ParseInt(v, 0, 32); return err },
	"serve-static argument 0":   isFolder,
	"git remote --remote":       isRemote,
	"git clone --remote":        isRemote,
	"apps create --remote":      isRemote,
	"doctor --context":          anything,
	"git-credential argument 0": anything, // git may learn new words: a helper ignores those that it does not know
	"git-hook argument 0":       anything, // git runs it, with no terminal to say anything on
	"__complete argument 0":     anything,

	"databases create --connections": func(v string) error { _, err := strconv.ParseUint(v, 0, 8); return err },
}

func anything(string) error { return nil }

var errNo = errors.New("no")

// isShare takes what may be a part of a host's processors.
func isShare(v string) error {
	if v != "1.5" {
		return errNo
	}
	return nil
}

func isDomain(v string) error {
	d, err := api.ParseDomain(v)
	if err != nil {
		return err
	}
	return d.Host.Validate()
}

func isHost(v string) error {
	h, err := api.ParseHost(v)
	if err != nil {
		return err
	}
	return h.Validate()
}

func isFolder(v string) error {
	abs, err := filepath.Abs(v) // a long way to the root is one, too
	if err != nil {
		return err
	}
	if info, err := os.Stat(abs); err != nil || !info.IsDir() {
		return errNo
	}
	return nil
}

func isWord(v string) error {
	if v == "" || strings.Trim(v, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._") != "" ||
		v[0] == '.' || len(v) > 63 {
		return errNo
	}
	return nil
}

func isRemote(v string) error {
	if strings.Contains(v, ".") {
		return errNo
	}
	return isWord(v)
}

func isBool(l *badLine) bool { return l.flag != nil && !command.TakesValue(l.flag) }

func shown(v string) string {
	if len(v) > 80 {
		return fmt.Sprintf("%.40q… (%d bytes)", v, len(v))
	}
	return fmt.Sprintf("%q", v)
}
