package server

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// The model test drives 3 servers through their API with random operations of users, in fake time. Before and after
// each step it collects the facts that users can observe (model_facts_test.go). A step may change only the facts that
// its operation asks to change (model_operations_test.go). No user may come to know a secret of an app in which they
// have no role (model_users_test.go), and each preview must equal what then happens (model_previews_test.go).
// A new feature adds its operations and its facts.

// modelSteps is the length of a random sequence.
const modelSteps = 75

// modelStep is an operation with two numbers, from which it chooses its arguments. Any subsequence of steps is valid.
type modelStep struct {
	operation string
	a, b      int
}

func (s modelStep) String() string { return fmt.Sprintf("{%q, %d, %d}", s.operation, s.a, s.b) }

// TestModel runs the seeds in MODEL_SEEDS, such as 7 or 1-100.
func TestModel(t *testing.T) {
	var first, last uint64
	if n, err := fmt.Sscanf(cmp.Or(os.Getenv("MODEL_SEEDS"), "1-3"), "%d-%d", &first, &last); n == 0 {
		t.Fatalf("MODEL_SEEDS: %v", err)
	}
	for seed := first; seed <= max(first, last); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			steps := randomSteps(seed)
			story, failure := runModel(t, steps)
			if failure == nil {
				return
			}
			steps = shrink(steps[:len(story)], func(fewer []modelStep) bool {
				shorter, err := runModel(t, fewer)
				if err != nil {
					story, failure = shorter, err
				}
				return err != nil
			})
			t.Errorf("%v\nafter:\n  %s\nsteps for TestModelScenarios: %v", failure, strings.Join(story, "\n  "), steps)
		})
	}
}

// TestModelScenarios runs fixed sequences, in which only the listed steps are refused. Together they have every operation,
// so that none can become a step that is always refused.
func TestModelScenarios(t *testing.T) {
	unused := modelOperations()
	for name, c := range map[string]struct {
		steps   []modelStep
		refused []int
	}{
		"a rollback stays with a restored database": {steps: []modelStep{{"copy the URL", 0, 0}, {"deploy", 0, 0},
			{"restore a database and link it", 0, 0}, {"copy the URL", 0, 0}, {"roll back", 0, 2}, {"unlink", 0, 0}, {"roll back", 0, 1},
			{"roll back", 0, 0}, {"rotate", 1, 0}, {"link and crash", 0, 0}, {"link", 0, 0}, {"link and crash", 1, 0}, {"roll back", 1, 1}}},
		"a rollback does not undo an unlink in a project": {steps: []modelStep{{"apply", 0, 1}, {"unlink", 2, 1}, {"roll back", 2, 1},
			{"apply", 0, 1}}},
		"a build continues under the next leader": {steps: []modelStep{{"label a build node", 0, 0}, {"deploy across leaders", 0, 0},
			{"rename", 0, 0}, {"review", 0, 1}, {"label a build node", 0, 1}, {"deploy across leaders", 2, 0}, {"roll back", 0, 1},
			{"label a build node", 1, 2}, {"deploy across leaders", 1, 0}, {"restart", 0, 0}}},
		"manual settings survive": {steps: []modelStep{{"set a job", 0, 1}, {"resize", 0, 1}, {"set a check", 0, 1},
			{"roll back", 0, 0}, {"remove a job", 0, 0}, {"roll back", 0, 2}, {"set a variable", 0, 0}, {"promote", 0, 0},
			{"review", 0, 1}, {"rename", 0, 0}, {"restart", 0, 0}, {"end reviews", 0, 0}, {"destroy and recreate", 0, 0}}},
		"an apply does not undo a restore": {refused: []int{1, 4, 6}, steps: []modelStep{{"restore a database and link it", 2, 0},
			{"apply", 0, 0}, {"apply and confirm", 0, 0}, {"restore a volume and attach it", 2, 0}, {"apply", 0, 0},
			{"apply and confirm", 1, 0}, {"roll back", 2, 0}, {"roll back and confirm", 2, 0}}},
		"a restore in place keeps links and schedules": {steps: []modelStep{{"restore a volume in place", 2, 0},
			{"restore a database in place", 1, 0}, {"apply", 0, 1}, {"roll back", 2, 0}, {"change the leader", 0, 0},
			{"rename a database", 0, 0}, {"reset a database", 0, 0},
			{"restore a database in place", 0, 1}, {"restore a volume in place", 0, 1},
			{"retry a restore in place", 0, 0}}},
		"an import keeps the old data, mounts and schedules": {refused: []int{0}, steps: []modelStep{{"viewer: import a volume", 0, 0},
			{"import a volume", 2, 1}, {"apply", 0, 1}, {"roll back", 2, 0}, {"change the leader", 0, 0}, {"import a volume", 0, 0},
			{"restore a volume in place", 0, 0}}},
		"previews tell whether there is downtime": {steps: []modelStep{{"restart", 1, 0}, {"detach the volume", 0, 0}, {"restart", 1, 0},
			{"set a variable", 1, 0}, {"set a variable", 1, 0}, {"set a variable", 1, 1}, {"set a variable", 1, 0}, {"roll back", 1, 1},
			{"deploy", 1, 0}, {"link", 1, 0}, {"promote", 1, 1}, {"deploy in a task", 1, 0}, {"retry with a variable", 0, 0}}},
		"a role ends with its app": {refused: []int{2, 5, 7, 11}, steps: []modelStep{{"restore a volume and attach it", 0, 0},
			{"blog's developer: attach an old volume", 0, 0}, {"staging's owner: deploy", 0, 0}, {"look around", 0, 0},
			{"destroy and recreate", 0, 0}, {"blog's developer: deploy", 0, 0}, {"grant roles", 0, 0},
			{"blog's developer: attach an old volume", 0, 0}, {"developer: attach an old volume", 0, 0}, {"rename", 0, 0},
			{"blog's developer: attach an old volume", 0, 0}, {"viewer: restart", 0, 0}, {"look around", 2, 0}}},
		"a user stays within their apps": {refused: []int{0, 1, 2, 3, 4, 5}, steps: []modelStep{{"staging's owner: link", 1, 0},
			{"staging's owner: promote", 1, 1}, {"claim a project", 0, 0}, {"claim a project", 0, 1}, {"shop's developer: prune", 1, 0},
			{"blog's developer: apply", 0, 1}, {"shop's developer: apply", 0, 1}, {"review", 0, 1}, {"look around", 3, 0}, {"look around", 4, 0}}},
		"a rollback avoids code that needs a variable": {steps: []modelStep{{"retry with a variable", 1, 0}, {"deploy", 1, 0},
			{"roll back", 1, 1}, {"promote", 0, 0}}},
		"only its setup job or its file opens a service": {steps: []modelStep{{"apply with a setup job", 0, 1}, {"set a variable", 2, 0},
			{"roll back", 2, 0}, {"rename", 2, 0}, {"change the leader", 0, 0}, {"apply with a setup job", 1, 0},
			{"apply with a setup job", 1, 1}, {"apply with a setup job", 0, 1}, {"apply", 0, 0}}},
		"paths follow their apps": {refused: []int{0, 2}, steps: []modelStep{{"staging's owner: add a path", 1, 0}, {"add a path", 1, 0},
			{"add a path", 2, 0}, {"add a path", 2, 1}, {"rename", 0, 0}, {"apply", 0, 1}, {"roll back", 2, 0}, {"change the leader", 0, 0},
			{"remove a path", 2, 1}, {"destroy and recreate", 1, 0}}},
		"ports follow their app": {steps: []modelStep{{"open a port", 0, 0}, {"open a port", 0, 1}, {"rename", 0, 0}, {"close a port", 0, 0}}},
		"sign-in survives, and covers review apps": {steps: []modelStep{{"set sign-in", 0, 1}, {"review", 0, 0}, {"deploy", 0, 0},
			{"roll back", 0, 0}, {"change the leader", 0, 0}}},
		"traffic rules survive, and cover review apps": {refused: []int{0}, steps: []modelStep{{"viewer: set a header", 0, 1},
			{"set the timeout", 0, 1}, {"set the idle timeout", 0, 2}, {"limit the body", 0, 3}, {"limit connections", 0, 5},
			{"set a header", 0, 1}, {"review", 0, 0}, {"set a header", 0, 2}, {"end reviews", 0, 0}, {"deploy", 0, 0}, {"roll back", 0, 0},
			{"promote", 1, 1}, {"rename", 0, 0}, {"restore a volume in place", 0, 0}, {"change the leader", 0, 0},
			{"restart the leader", 0, 0}, {"set a header", 0, 0}, {"set the timeout", 0, 0}, {"destroy and recreate", 0, 0}}},
		"traffic rules of commands return after those of a file": {steps: []modelStep{{"set the timeout", 2, 1}, {"set a header", 2, 1},
			{"apply", 0, 1}, {"apply with rules", 0, 1}, {"limit the body", 2, 1}, {"set a header", 2, 2}, {"restart the leader", 0, 0},
			{"set a variable", 2, 0}, {"rename", 2, 0}, {"roll back", 2, 0}, {"apply with rules", 0, 2}, {"apply", 0, 0}}},
		"a new service leaves room for one with a volume": {steps: []modelStep{{"restore a database and link it", 3, 2}, {"apply", 9, 7},
			{"review", 3, 10}, {"apply with a seed", 3, 0}}},
		"a plan warns if another service may take the room of a restart": {steps: []modelStep{{"apply with a seed", 4, 7}, {"clone", 4, 7},
			{"restore a volume and attach it", 11, 1}, {"apply with a seed", 11, 6}}},
		"a clone stays closed if its setup job fails": {steps: []modelStep{{"apply with a setup job", 5, 1}, {"clone", 11, 1}, {"clone", 0, 0}}},
		"a catalog keeps its commit": {refused: []int{0, 2, 4, 9}, steps: []modelStep{{"developer: add a catalog", 0, 0},
			{"add a catalog", 0, 0}, {"add a catalog", 0, 0}, {"change the leader", 0, 0}, {"viewer: update a catalog", 0, 0},
			{"add a catalog", 1, 0}, {"update a catalog", 0, 0}, {"restart the leader", 0, 0}, {"remove a catalog", 0, 0},
			{"update a catalog", 0, 0}}},
		"a clone shares nothing": {refused: []int{0, 1}, steps: []modelStep{{"write in the clone", 0, 0}, {"share a variable", 1, 0},
			{"share a variable", 0, 3}, {"copy the URL", 2, 0}, {"clone", 1, 9}, {"write in the clone", 0, 0}, {"share a variable", 1, 2},
			{"rename", 2, 0}, {"promote the clone", 0, 4}, {"roll back", 2, 0}, {"share a variable", 0, 0}, {"apply", 0, 1},
			{"restart the leader", 0, 0}, {"look around", 2, 0}, {"destroy the clone", 0, 0}, {"clone", 0, 0}}},
		"a clone's data goes where its services fit": {steps: []modelStep{{"review", 0, 6}, {"clone", 7, 1}}},
		"a commit removes nothing by itself": {refused: []int{1, 5}, steps: []modelStep{{"push a commit", 0, 5}, {"approve the commit", 0, 0},
			{"push a removal", 0, 1}, {"change the leader", 0, 0}, {"push a broken commit", 0, 0}, {"approve the commit", 0, 0},
			{"push a commit", 0, 3}, {"push a removal", 0, 0}, {"restart the leader", 0, 0}, {"approve the commit", 0, 2}, {"push a commit", 0, 0}}},
		"an update outlasts its file, a rename and a restore": {refused: []int{0, 1, 3, 4, 17}, steps: []modelStep{
			{"set an update policy", 0, 1}, {"set an update policy", 2, 3}, {"apply with updates", 0, 0}, {"viewer: check the image", 2, 0},
			{"viewer: set an update policy", 2, 0}, {"open a window", 0, 0}, {"apply with updates", 0, 0}, {"open a window", 1, 3},
			{"rename", 2, 0}, {"open a window", 2, 0}, {"restore a volume in place", 2, 0}, {"open a window", 3, 5},
			{"check the image", 2, 0}, {"set an update policy", 2, 0}, {"apply with updates", 0, 0}, {"roll back", 2, 1}, {"apply", 0, 1},
			{"open a window", 0, 0}}},
		"a rehearsal changes nothing": {refused: []int{0, 1}, steps: []modelStep{{"viewer: rehearse", 0, 0}, {"rehearse", 1, 0},
			{"blog's developer: rehearse", 0, 1}, {"rename a database", 0, 0}, {"rename", 0, 0}, {"restore a database in place", 0, 0},
			{"rehearse", 0, 0}, {"rotate", 1, 0}, {"rehearse in a task", 2, 9}, {"rehearse", 2, 1}}},
		"a rollback with data keeps links, settings and the newer data": {refused: []int{0}, steps: []modelStep{
			{"roll back with data", 0, 0}, {"set a job", 0, 1}, {"roll back a migration", 0, 3},
			{"rotate", 0, 0}, {"rename", 0, 0}, {"restore a database in place", 0, 0},
			{"roll back with data", 0, 7}, {"roll back", 0, 1}, {"roll back a migration", 0, 4}}},
		"a seed runs once": {steps: []modelStep{{"apply with a seed", 0, 0}, {"restart the leader", 0, 0}, {"apply with a seed", 0, 0}}},
		"build and backup settings survive": {refused: []int{0, 1, 2}, steps: []modelStep{{"set build settings", 2, 1},
			{"viewer: set build settings", 0, 1}, {"developer: set the backup days", 0, 0}, {"set build settings", 0, 1}, {"deploy", 0, 0},
			{"deploy with a build command", 0, 2}, {"roll back", 0, 0}, {"promote", 1, 1}, {"review", 0, 0}, {"set the backup time", 0, 0},
			{"set the backup days", 0, 0}, {"rename", 0, 0}, {"change the leader", 0, 0}, {"set build settings", 0, 0}, {"deploy", 0, 0}}},
		"secrets and settings survive": {steps: []modelStep{{"change a setting", 0, 0}, {"change a setting", 1, 0}, {"change a setting", 2, 0},
			{"prune", 0, 0}, {"restart the leader", 0, 0}, {"apply", 0, 0}, {"prune", 1, 0},
			{"apply", 0, 0}}},
	} {
		for _, s := range c.steps {
			delete(unused, s.operation[strings.LastIndex(": "+s.operation, ": "):])
		}
		t.Run(name, func(t *testing.T) {
			story, err := runModel(t, c.steps)
			for i, line := range story {
				if strings.Contains(line, refusedMark) != slices.Contains(c.refused, i) {
					err = errors.Join(err, fmt.Errorf("step %d has the wrong result", i))
				}
			}
			if err != nil {
				t.Errorf("%v\nafter:\n  %s", err, strings.Join(story, "\n  "))
			}
		})
	}
	for name := range unused {
		if !strings.Contains(name, ": ") { // the same operation by another user
			t.Errorf("no scenario has the operation %q", name)
		}
	}
}

func randomSteps(seed uint64) (steps []modelStep) {
	var names []string
	for name, op := range modelOperations() {
		names = append(names, slices.Repeat([]string{name}, op.weight)...)
	}
	slices.Sort(names)
	r := rand.New(rand.NewPCG(seed, 0))
	for range modelSteps {
		s := modelStep{names[r.IntN(len(names))], r.IntN(12), r.IntN(12)}
		if slices.Contains(userOperations(), s.operation) && r.IntN(2) == 0 {
			s.operation = pick(modelUsers(), r.Int()).title + ": " + s.operation
		}
		steps = append(steps, s)
	}
	return steps
}

// shrink removes ever smaller runs of steps, for as long as the rest fails.
func shrink[T any](steps []T, fails func([]T) bool) []T {
	for size := max(1, len(steps)/2); size > 0; size /= 2 {
		for at := 0; at+size <= len(steps); {
			if fewer := slices.Delete(slices.Clone(steps), at, at+size); fails(fewer) {
				steps = fewer
			} else {
				at += size
			}
		}
	}
	return steps
}

func TestShrinkKeepsOnlyTheStepsThatMatter(t *testing.T) {
	got := shrink([]byte("deploy, link and restart"), func(s []byte) bool { return slices.Contains(s, 'y') && slices.Contains(s, 'k') })
	if string(got) != "yk" {
		t.Errorf("got %q", got)
	}
}

const refusedMark = " → refused: "

// runModel runs steps on a new cluster until one breaks an invariant. It returns a line for each step that it has begun.
func runModel(t *testing.T, steps []modelStep) (story []string, failure error) {
	repository := newModelRepository(t)
	inBubble(t, func(t *testing.T) {
		m := newModel(t)
		m.repository = repository
		failure = m.check()
		for _, s := range steps {
			if failure != nil {
				return
			}
			failure = m.run(s)
			story = append(story, m.title)
		}
	})
	return story, failure
}

// run takes one step, and checks the invariants. A refusal only shows in m.title.
func (m *model) run(s modelStep) error {
	m.title, m.asked, m.frozen, m.actor = s.operation, nil, false, nil
	err := modelOperations()[s.operation].run(m, s.a, s.b)
	switch cluster.KindOf(err) {
	case cluster.KindConflict, cluster.KindNotFound, cluster.KindInvalid, cluster.KindUnplaceable, cluster.KindForbidden:
		m.title, err = m.title+refusedMark+err.Error(), nil
	}
	return errors.Join(err, m.check())
}
