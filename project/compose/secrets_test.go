package compose

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/dotenv"
	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"pgregory.net/rapid"

	"paas/builder/detect"
	"paas/cluster"
)

const secretEnv = `DB_PASS=MARK1
ARGS=--pass ${DB_PASS}
MORE=-v $ARGS
SPACED_TOKEN='MARK2 MARK3'
SLASH_TOKEN='MARK\4'
QUOTE_TOKEN='MARK"5'
BROKER=amqp://u:MARK6@mq
DB_URL=postgres://u:${DB_PASS}@db
LICENSE=MARK7
SHORT_PASSWORD=abc
ROOT_PASSWORD=root
AUTH=on
AUTH_PORT=9000
KEYCLOAK_VERSION=26.0
TLS_PRIVATE_KEY=./key.pem
`

// checkSecrets also requires that no marker is outside the parts of a project that are encrypted.
func checkSecrets(t *testing.T, all files, wants ...string) {
	t.Helper()
	check(t, all, wants...)
	r, err := loadFiles(t, all, Options{})
	shown := fmt.Sprint(err)
	if err == nil {
		for i := range r.Project.Services {
			s := &r.Project.Services[i]
			s.Env, s.Files = nil, nil
			if s.Build != nil {
				s.Build.Args = nil
			}
		}
		shown = render(r)
	}
	if strings.Contains(strings.ToUpper(shown), "MARK") {
		t.Errorf("a secret is in plain text:\n%s", shown)
	}
}

func TestSecretsReachOnlyEncryptedKeys(t *testing.T) {
	const refused = "holds a secret, and this key is stored or shown in plain text"
	for keys, wants := range map[string][]string{
		"command: run $MORE":                            {"[run,-v,--pass,${paas.DB_PASS}]", "env:{DB_PASS:MARK1}"},
		"command: run $SPACED_TOKEN":                    {"[run,${paas.SPACED_TOKEN_PART_1},${paas.SPACED_TOKEN_PART_2}]"},
		`entrypoint: run "$SLASH_TOKEN"`:                {"env:{SLASH_TOKEN_PART_1:MARK4}"},
		"command: run $QUOTE_TOKEN":                     {"refused", "invalid command line"},
		"command: run ${NONE:-$BROKER} $SHORT_PASSWORD": {"[run,${paas.BROKER},${paas.SHORT_PASSWORD}]"},
		"healthcheck: {test: ping $ARGS}":               {"[/bin/sh,-c,ping --pass ${paas.DB_PASS}]"},
		"x-paas: {check: {command: ping $ARGS}}":        {"[ping,--pass,${paas.DB_PASS}]"},
		"x-paas: {release: [migrate, $ARGS]}":           {"[migrate,--pass ${paas.DB_PASS}]"},
		"environment: [A=$ARGS, MORE, $DB_PASS]":        {"env:{A:--pass MARK1,MORE:-v --pass MARK1}"},
		"env_file: .env":                                {"MORE:-v --pass MARK1,"},
		"build: {args: {A: $ARGS}}":                     {"args:{A:--pass MARK1}"},
		"logging: {options: {token: $DB_PASS}}":         {"!note"},
		"build: {dockerfile_inline: RUN x $ARGS}":       {"refused", refused},
		"x-paas: {check: {path: /up/$DB_PASS}}":         {"refused", refused},
		"hostname: $DB_PASS":                            {"refused compose.yaml:4 a hostname: variable DB_PASS " + refused},
		"working_dir: /$DB_URL":                         {"refused", refused},
		"cap_add: [$DB_PASS]":                           {"refused", refused},
		"volumes: ['$DB_PASS:/d']":                      {"refused", refused},
		"ports: [$SLASH_TOKEN]":                         {"refused"},
		"user: ${NONE:?${ARGS}}":                        {"refused"},
		"ports: [$AUTH_PORT]\nuser: u$KEYCLOAK_VERSION": {"port:9000", "user:u26.0"},
		"volumes: ['$TLS_PRIVATE_KEY:/key.pem:ro']":     {"file /key.pem 644 key"},
	} {
		t.Run(keys, func(t *testing.T) {
			checkSecrets(t, files{"compose.yaml": withKeys(keys), ".env": secretEnv, "Dockerfile": "FROM scratch", "key.pem": "key"}, wants...)
		})
	}
}

func TestSecretsAreTracedAcrossFiles(t *testing.T) {
	const hidden = "[run,--pass,${paas.DB_PASS}]"
	run := withKeys("command: run $ARGS")
	checkSecrets(t, files{"compose.yaml": "include: [sub/c.yaml]", "sub/c.yaml": run, "sub/.env": secretEnv}, hidden)
	checkSecrets(t, files{"compose.yaml": "include: [sub/c.yaml]", "sub/c.yaml": run, "sub/.env": "A='MARK"}, "refused sub/.env")
	checkSecrets(t, files{"compose.yaml": run, ".env": "ARGS=--pass $DB_PASS", "environment": "DB_PASS=MARK"}, hidden)
	checkSecrets(t, files{"compose.yaml": run, "environment": "TEMPLATE_P=MARK",
		"template.toml": "variables = {p = '${password}'}\nconfig.env = ['ARGS=-p ${p}']"}, "[run,-p,${paas.TEMPLATE_P}]")
	for text, want := range map[string]string{
		"services: {b: {extends: {file: base.yaml, service: a}}}":                        hidden,
		"x-c: &c run $ARGS\n" + withKeys("command: *c"):                                  hidden,
		"jobs: {j: {image: x, command: run $ARGS, triggers: {schedule: ['0 3 * * *']}}}": hidden,
		withKeys("command: run $LICENSE") + "secrets: {s: {environment: LICENSE}}":       "[run,${paas.LICENSE}]",
		withKeys("configs: [c]") + "configs: {c: {content: $ARGS}}":                      "file /c 444 --pass MARK1",
		withKeys("volumes: [v:/v]") + "volumes: {v: {name: $DB_PASS}}":                   "refused",
		"name: $DB_PASS\n" + run: "refused",
	} {
		checkSecrets(t, files{"compose.yaml": text, "base.yaml": run, ".env": secretEnv}, want)
	}
}

// Another form of a command would restart its service.
func TestCommandsWithoutALeakKeepTheirReleasedForm(t *testing.T) {
	for keys, wants := range map[string][]string{
		`command: run "$SPACED_TOKEN" $AUTH`:           {"[run,${paas.SPACED_TOKEN},on]", "env:{SPACED_TOKEN:MARK2 MARK3}"},
		"command: run $DB_URL":                         {"[run,${paas.DB_URL}]", "env:{DB_URL:postgres://u:MARK1@db}"},
		"command: run -uroot -p$ROOT_PASSWORD":         {"[run,-u${paas.ROOT_PASSWORD},-p${paas.ROOT_PASSWORD}]"},
		"command: run ${NO_PASSWORD:-default}":         {"[run,default]"},
		"command: $DB_PASS\nenvironment: {DB_PASS: x}": {"[${paas.DB_PASS_}]", "env:{DB_PASS:x,DB_PASS_:MARK1}"},
		"x-paas: {release: P=$DB_PASS migrate}":        {"[/bin/sh,-c,P=${paas.DB_PASS} exec migrate]"},
	} {
		checkSecrets(t, files{"compose.yaml": withKeys(keys), ".env": secretEnv}, wants...)
	}
}

func TestContainersGetTheWordsOfDockerCompose(t *testing.T) {
	text := func(parts ...string) *rapid.Generator[string] {
		parts = append(parts, " ", " ", "\t", `\`, `\\`, `"`, "'", `""`, ";", ">", "=", "#")
		return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(parts), 0, 6), func(all []string) string { return strings.Join(all, "") })
	}
	secret := text("Z", "ZZZZ", "Z Z", "7", "é", "$", "\n") // only secrets have Z, 7 and é
	line := text("${A_TOKEN}", "${B_TOKEN}", "${ARGS}", `"${A_TOKEN}"`, "'${ARGS}'", "${NONE:-${B_TOKEN}}", "${A_TOKEN:-d}", "-p", "$$")
	const dotenvText = `ARGS="-a ${A_TOKEN} -b=${B_TOKEN}"`
	rapid.Check(t, func(t *rapid.T) {
		env := types.Mapping{"A_TOKEN": secret.Draw(t, "a"), "B_TOKEN": secret.Draw(t, "b")}
		content, _ := json.Marshal(map[string]any{"name": "shop", "services": map[string]any{"a": map[string]any{"image": "x",
			"entrypoint": []string{"run", line.Draw(t, "entrypoint")}, "command": line.Draw(t, "command"),
			"healthcheck": map[string]any{"test": "ping " + line.Draw(t, "test")},
			"x-paas":      map[string]any{"release": "migrate " + line.Draw(t, "release")}}}})
		r, err := Load(t.Context(), Options{Dir: "/shop", Content: content, Lookup: env.Resolve, isolated: true, dotenv: []byte(dotenvText)})
		derived, _ := dotenv.UnmarshalWithLookup(dotenvText, env.Resolve)
		plain, plainErr := composeloader.LoadWithContext(t.Context(), types.ConfigDetails{Environment: env.Clone().Merge(derived),
			ConfigFiles: []types.ConfigFile{{Content: content}}})
		if (err == nil) != (plainErr == nil) || strings.ContainsAny(fmt.Sprint(err), "Z7é") {
			t.Fatalf("error %v, but compose-go has %v", err, plainErr)
		} else if err != nil {
			return
		}
		s, want := r.Project.Services[0], plain.Services["a"]
		compare := func(stored, want []string) {
			var got []string
			for _, word := range stored {
				got = append(got, cluster.ExpandReferences(word, s.Env))
				for name := range s.Env {
					word = strings.ReplaceAll(word, cluster.Reference(name), "")
				}
				if strings.ContainsAny(word, "Z7é") {
					t.Fatalf("a secret is stored in %q", stored)
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("%q expands to %q, want %q", stored, got, want)
			}
		}
		processes := s.Declaration.Processes
		compare(processes[cluster.ProcessMain].Command, slices.Concat(want.Entrypoint, want.Command))
		compare(processes[cluster.ProcessMain].Check.Command, []string{"/bin/sh", "-c", want.HealthCheck.Test[1]})
		compare(processes[cluster.ProcessRelease].Command, detect.Argv(want.Extensions["x-paas"].(map[string]any)["release"].(string)))
	})
}
