package services

import (
	"errors"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"paas/cluster"
)

func TestEveryRecipeMakesAValidRelease(t *testing.T) {
	for _, kind := range Kinds() {
		r, err := Find(kind)
		if err != nil {
			t.Fatal(err)
		}
		for _, version := range r.Versions {
			s, err := r.Service(version)
			processes, rollout := r.Release(s, plans[0])
			if err := errors.Join(err, cluster.ValidateProcesses(processes), rollout.Validate(), s.Volume().Validate(),
				cluster.ValidateImageRef(r.ImageOf(version)),
				cluster.ValidateMountPath(r.Path), cluster.ValidateConfigKey(r.Variable)); err != nil {
				t.Errorf("%s: %v", s, err)
			}
			if got := PlanOf(s, &cluster.Release{Processes: processes}); got != plans[0] {
				t.Errorf("%s has plan %s", s, got)
			}
		}
		address := Address{Host: "db.internal", User: r.UserAfter(""), Password: "secret", Database: MainDatabase}
		if u, err := url.Parse(r.URLAt(cluster.Process{}, address).Reveal()); err != nil ||
			u.Host != "db.internal:"+strconv.Itoa(r.Port) || !strings.HasSuffix(u.User.String(), ":secret") {
			t.Errorf("%s: URL %v, %v", kind, u, err)
		}
		for _, script := range []Script{Logins, Console, Dump, Load, Measure, Queries, Backup, Restore, Commit} {
			if !r.Has(script) {
				t.Errorf("%s lacks the script %s", kind, script)
			}
		}
		for script, text := range r.Scripts {
			if strings.Contains(text, "{{") {
				t.Errorf("%s lacks a term of the shared script %s", kind, script)
			}
			if said, err := exec.Command("bash", "-nc", r.Command(cluster.Service{},
				script)[2]+"\n"+supervise+obey+probe).CombinedOutput(); err != nil {
				t.Errorf("%s: %s", kind, said)
			}
		}
	}
}

func TestAliasesResolveToTheKind(t *testing.T) {
	for name, want := range map[string]string{"Redis": "create valkey", "mongo": "create mongodb",
		"oracle": "mariadb, mongodb, mysql, postgres, valkey"} {
		_, err := Find(name)
		if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Hint, want) {
			t.Errorf("%s: %#v", name, err)
		}
	}
}

func TestAPlanMustFitTheKind(t *testing.T) {
	for kind, want := range map[string]string{"mariadb": "tiny", "mysql": "small", "mongodb": "small"} {
		r, _ := Find(kind)
		_, tiny := r.FindPlan("tiny")
		if _, err := r.FindPlan(""); err != nil || SmallestPlan(kind) != want || (tiny == nil) != (want == "tiny") {
			t.Errorf("%s: the default plan gives %v, tiny gives %v, and the smallest is %s", kind, err, tiny, SmallestPlan(kind))
		}
	}
}

func TestOnlyAWholeDumpIsLoaded(t *testing.T) {
	for input, want := range map[string]string{"select 1;\n" + InputEnd: "select 1;\n", "select 1;\n": ""} {
		cmd := exec.Command("sh", "-ec", wholeInput+`cat <"$dump"; true`)
		cmd.Stdin = strings.NewReader(input)
		if got, err := cmd.Output(); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%q: loaded %q, %v", input, got, err)
		}
	}
}

func TestReleasesOfOtherVersionsAreRecognized(t *testing.T) {
	r, _ := Find("postgres")
	s, _ := r.Service("")
	processes, _ := r.Release(s, plans[0])
	release, current := &cluster.Release{Processes: processes}, processes[s.Process()]
	if r.Outdated(s, release) || !Yields(current) {
		t.Error("a new release counts as outdated")
	}
	current.Command = []string{"bash", "-c", "start"}
	processes[s.Process()] = current
	if !r.Outdated(s, release) || Yields(current) {
		t.Error("other scripts count as current")
	}
}

func TestTheURLDisablesTLSOnlyForAReleaseWithoutIt(t *testing.T) {
	r, _ := Find("postgres")
	s, _ := r.Service("")
	processes, _ := r.Release(s, plans[0])
	const want = "postgresql://app:secret@db.internal:5432/app_queue"
	address := Address{Host: "db.internal", User: "app", Password: "secret", Database: LinkedDatabase("queue")}
	if got := r.URLAt(processes[s.Process()], address).Reveal(); got != want {
		t.Errorf("a new release has %s", got)
	}
	if got := r.URLAt(cluster.Process{Command: []string{"bash", "-c", "start"}}, address).Reveal(); got != want+"?sslmode=disable" {
		t.Errorf("an old release has %s", got)
	}
}
