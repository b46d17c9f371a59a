package command

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// Equivalents lists commands of Heroku, Fly and Railway, separated by commas, with our command for them. A flag that we
// lack can be their last word. In Ours, {X} and [X] take the user's next word; without one, [X] is omitted. [TYPE]
// takes the process type of a replica, and [APP] becomes the flag -a.
// Alternatives are separated by " | ". Like OtherNames, these are only hints.
var Equivalents = []struct{ Theirs, Ours string }{
	// Accounts
	{"auth whoami", "whoami"},
	{"auth login", "login URL"},
	{"auth token, token new", "token create NAME"},
	{"logout, auth logout", "context remove NAME"},
	{"auth 2fa", "open --dashboard"},
	{"access update", "access add {NAME} --role ROLE"},
	{"members add, orgs invite", "users invite NAME"},
	{"docs", "help topics"},
	// Apps and releases
	{"rename", "apps rename {NEW}"},
	{"apps restart", "restart [APP]"},
	{"ps kill, dyno kill", "restart [TYPE]"},
	{"machine restart", "restart TYPE"},
	{"apps releases", "releases"},
	{"apps errors", "logs --level error"},
	{"redeploy", "rebuild"},
	{"pipelines, pipelines promote", "promote FROM TO"},
	{"container push, container release", "deploy --image IMAGE"},
	{"reviewapps enable", "reviews on"},
	{"reviewapps disable", "reviews off"},
	{"environments, environment", "projects"},
	{"environment new, environments create", "projects clone PROJECT {NAME}"},
	{"clone, fork, apps clone, apps fork, apps copy, apps duplicate", "projects clone {PROJECT} staging | help staging"},
	{"staging", "help staging"},
	{"ps wait", "deployments watch"},
	{"deploy --remote-only", "deploy"},
	{"deploy --no-cache", "deploy --fresh"},
	// Processes
	{"ps type, dyno type, dyno resize", "ps resize web --memory SIZE"},
	{"machine, machine status, checks", "ps"},
	{"dyno stop", "restart [TYPE] | ps stop TYPE"}, // Heroku replaces a dyno that is stopped
	{"machine stop", "scale TYPE=N | ps stop TYPE"},
	{"machine start", "ps start TYPE"},
	{"ps autoscale", "autoscale"},
	{"ps autoscale enable", "autoscale set web --min 1 --max N"},
	{"ps autoscale disable", "autoscale off web"},
	{"ssh, ssh console, bash, console, shell, enter", "exec -- sh"},
	{"ps copy, sftp, sftp get, ssh sftp, ssh sftp get", "cp web.1:PATH ."},
	{"ps forward", "proxy {PORT}"},
	{"run detached", "run --detach -- COMMAND"},
	{"regions", "nodes"},
	{"cron, schedule, scheduler, addons open scheduler", "jobs"},
	{"cron add, addons create scheduler", "jobs set NAME SCHEDULE COMMAND"},
	// Environment variables
	{"variables", "config"},
	{"secrets set, variables set, variables --set, config edit", "config set KEY=VALUE"},
	{"secrets unset, variables delete", "config unset KEY"},
	{"config -s, config --shell, variables --kv", "config export"},
	// Logs
	{"logs --dyno, logs --ps, logs -d", "logs {TYPE}"},
	{"requests, logs --http", "logs router"},
	{"logs --no-tail", "logs"},
	{"logs --build", "builds log"},
	{"drains -a, drains list -a", "drains"},
	{"drains remove -a", "drains remove NAME"},
	// Domains
	{"certs -a, certs list -a, certs auto, certs auto enable, certs show, certs check", "domains"},
	{"certs add -a", "domains add DOMAIN | certs add CERT KEY"},
	{"certs create", "domains add {DOMAIN}"},
	// Databases
	{"addons, db, pg, redis", "databases"},
	{"databases -a, databases list -a", "links"},
	{"pg info, redis info, redis status", "databases info [NAME]"},
	{"addons info", "databases info {NAME}"},
	{"psql, connect, pg psql, pg connect, redis cli, redis connect, db console", "databases console [NAME]"},
	{"pg credentials, pg credentials url, redis credentials", "databases info --url [NAME]"},
	{"pg credentials rotate", "databases rotate {NAME}"},
	{"pg backups", "databases backups [NAME]"},
	{"pg backups capture, backup -a, backup create -a", "databases backup [NAME]"},
	{"pg backups download", "databases export NAME FILE"},
	{"pg pull", "databases pull NAME LOCAL"},
	{"pg backups restore", "databases restore NAME --in-place --to TIME | databases import NAME FILE"},
	{"pg push, pg import", "databases import NAME FILE"},
	{"databases scale --cache, redis maxmemory", "databases config NAME maxmemory-policy=allkeys-lru"},
	{"pg outliers", "databases queries [NAME]"},
	{"pg locks, pg ps, pg blocking", "databases locks [NAME]"},
	{"pg table-size, pg total-table-size", "databases tables [NAME]"},
	{"pg upgrade", "databases upgrade {NAME} --version VERSION"},
	{"add, addons create, db create", "databases create KIND NAME"},
	{"pg create, addons create heroku-postgresql", "databases create postgres NAME"},
	{"redis create, addons create heroku-redis", "databases create valkey NAME"},
	{"addons attach, pg attach", "links add {DATABASE}"},
	{"addons detach, pg detach", "links remove {DATABASE}"},
	{"addons destroy, redis destroy", "databases destroy {NAME}"},
	{"volumes add", "volumes create {NAME}"},
	{"volumes snapshots", "volumes backups"},
}

// synonyms maps other spellings of a first word to the one in Equivalents.
var synonyms = map[string]string{"postgres": "pg", "postgresql": "pg", "valkey": "redis", "machines": "machine", "variable": "variables"}

// plainWordRE matches the arguments that a hint repeats. Others may hold secrets.
var plainWordRE = cluster.Pattern(`^[a-z0-9][a-z0-9.-]{0,62}$`)

func plainOr(word, placeholder string) string {
	if plainWordRE().MatchString(word) {
		return word
	}
	return placeholder
}

// foreignLine is a command line that did not parse.
type foreignLine struct {
	// words are the command and its arguments up to the first unknown flag, without Heroku's colons.
	words []string
	// values has the word after each flag, and unknown the flags that our command lacks.
	values  map[string]string
	unknown []string
}

func readForeign(root *Verb, words []string) foreignLine {
	v, path, rest, _ := Resolve(root, words)
	l := foreignLine{words: path, values: map[string]string{}}
	own, shared := FlagTable(v.AllFlags()), FlagTable(slices.Concat(AppFlags(), ServerFlags(), BaseFlags()))
	ended := false
	for i := 0; i < len(rest) && rest[i] != "--"; i++ {
		name, value, joined := strings.Cut(rest[i], "=")
		switch {
		case !IsFlag(name) && len(l.words) == 0:
			l.words = strings.Split(rest[i], ":")
			l.words[0] = cmp.Or(synonyms[l.words[0]], l.words[0])
		case !IsFlag(name) && !ended:
			l.words = append(l.words, rest[i])
		case IsFlag(name):
			f := shared[strings.TrimLeft(name, "-")]
			ended = ended || f == nil
			if f != nil && TakesValue(f) && len(f.Names()) > 1 {
				name = "-" + f.Names()[1]
			}
			if !joined && i+1 < len(rest) && !IsFlag(rest[i+1]) && (f == nil || TakesValue(f)) {
				value, i = rest[i+1], i+1
			}
			l.values[name] = value
			if own[strings.TrimLeft(name, "-")] == nil {
				l.unknown = append(l.unknown, name)
			}
		}
	}
	return l
}

func equivalentOf(theirs string) string {
	for _, e := range Equivalents {
		if slices.Contains(strings.Split(e.Theirs, ", "), theirs) {
			return e.Ours
		}
	}
	return ""
}

// find returns the longest match in Equivalents, and the word that follows it.
func (l foreignLine) find() (ours, argument string) {
	for n := len(l.words); n > 0; n-- {
		theirs, _, _ := strings.Cut(strings.Join(l.words[:n], " "), ":") // an add-on's plan
		next := cmp.Or(l.words[n:]...)
		if next == "list" || next == "ls" {
			next = ""
		}
		for _, flag := range l.unknown {
			if ours := equivalentOf(theirs + " " + flag); ours != "" && flag != "-a" {
				return ours, l.values[flag]
			} else if ours != "" && (n > 1 || len(l.words) == 1) {
				return ours, ""
			}
		}
		// A word after a group's name may be a sub-command that means something else: "pg reset".
		group := slices.ContainsFunc(Equivalents, func(e struct{ Theirs, Ours string }) bool {
			return strings.Contains(", "+e.Theirs, ", "+theirs+" ")
		})
		if ours := equivalentOf(theirs); ours != "" && (next == "" || !group) {
			return ours, next
		}
	}
	return "", ""
}

// fill returns our command line with the user's argument, app and context. It replaces a name that it cannot repeat
// with a placeholder, because the command would otherwise act on the default app or cluster.
func (l foreignLine) fill(root *Verb, ours, argument string) string {
	ours, command, passes := strings.Cut(ours, " -- ")
	words, selectors := []string{"paas"}, []string{"-c", "-a", "-r"}
	values := maps.Clone(l.values)
	values["-a"] = cmp.Or(values["-a"], values["--service"], values["-s"]) // Railway's flags for an app
	for word := range strings.FieldsSeq(ours) {
		switch optional := word[0] == '['; {
		case word == "[APP]":
			values["-a"] = cmp.Or(argument, values["-a"])
		case word == "[TYPE]" && argument != "":
			process, _, _ := strings.Cut(argument, ".")
			words = append(words, plainOr(process, "TYPE"))
		case optional && plainWordRE().MatchString(argument): // it replaces the app
			words, selectors = append(words, argument), selectors[:1]
		case word[0] == '{' && plainWordRE().MatchString(argument):
			words = append(words, argument)
		case !optional:
			words = append(words, strings.Trim(word, "{}"))
		}
	}
	v, _, _, _ := Resolve(root, words[1:])
	for _, flag := range selectors {
		if FlagTable(v.AllFlags())[flag[1:]] != nil && values[flag] != "" {
			words = append(words, flag, plainOr(values[flag], "NAME"))
		}
	}
	if passes {
		words = append(words, "--", command)
	}
	return strings.Join(words, " ")
}

// withEquivalent replaces the hint of an error about words, if they are a command of another tool.
func (p *Program) withEquivalent(err error, words []string) error {
	l := readForeign(p.Root, words)
	ours, argument := l.find()
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || ours == "" {
		return err
	}
	if e.Code == "app" { // the sub-command was taken for a second app
		e = cluster.Invalid("command", "unknown command %q", strings.Join(l.words[:min(2, len(l.words))], " "))
	}
	var lines []string
	for one := range strings.SplitSeq(ours, " | ") {
		lines = append(lines, l.fill(p.Root, one, argument))
	}
	return e.WithHint("did you mean: " + strings.Join(lines, "\nor: "))
}
