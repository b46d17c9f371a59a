//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"paas/cluster"
)

// TestModel runs the seeds in MODEL_SEEDS, such as 7 or 1-100. If that is a single seed, a failure is reduced to the steps
// that matter. MODEL_STEPS replaces the steps of the seed.
func TestModel(t *testing.T) {
	var first, last uint64
	if n, err := fmt.Sscanf(cmp.Or(os.Getenv("MODEL_SEEDS"), "1-2"), "%d-%d", &first, &last); n == 0 {
		t.Fatalf("MODEL_SEEDS: %v", err)
	}
	coverage := newModelCoverage()
	for seed := first; seed <= max(first, last); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			steps := randomSteps(seed)
			if text := os.Getenv("MODEL_STEPS"); text != "" {
				steps = parseSteps(text)
			}
			coverage.add(checkSteps(t, seed, steps, last == 0))
		})
	}
	if coverage.seeds >= fullCoverage {
		coverage.complete(t, first)
	}
	if last > first {
		coverage.report(t)
	}
}

// checkSteps runs steps on the cluster of a seed, and reports a failure. If reduce is set, it reports only the steps that matter.
func checkSteps(t *testing.T, seed uint64, steps []modelStep, reduce bool) modelStory {
	whole, failure := runModel(t, clusterOf(seed), steps)
	if failure == nil {
		return whole
	}
	story := whole
	steps = steps[:len(story)]
	if reduce {
		steps = shrink(steps, func(fewer []modelStep) bool {
			shorter, err := runModel(t, clusterOf(seed), fewer)
			if err != nil {
				story, failure = shorter, err
			}
			return err != nil
		})
	}
	t.Errorf("%v\nafter:%s\nto repeat it: MODEL_STEPS=%q make model SEEDS=%d", failure, story, formatSteps(steps), seed)
	return whole
}

// clusterOf gives every tenth seed 3 servers, which cost several times as much as one.
func clusterOf(seed uint64) modelCluster {
	if seed%10 == 0 {
		return modelCluster{servers: 3, memoryBytes: roomyNode}
	}
	return modelCluster{servers: 1, memoryBytes: roomyNode}
}

// stepResult is the outcome of a step. refusal is nil if it has succeeded.
type stepResult struct {
	step    modelStep
	details string
	refusal error
}

type modelStory []stepResult

func (story modelStory) String() (text string) {
	for _, r := range story {
		text += fmt.Sprintf("\n  %s%s", r.step, r.details)
		if r.refusal != nil {
			text += " → " + r.refusal.Error()
		}
	}
	return text
}

// runModel runs steps on a new cluster until one breaks an invariant. The story has each step that it has begun.
func runModel(t *testing.T, size modelCluster, steps []modelStep) (story modelStory, failure error) {
	inWorld(t, size, func(m *model) {
		for i := 0; i < len(steps) && failure == nil; i++ {
			var result stepResult
			result, failure = m.run(steps[i])
			story = append(story, result)
		}
	})
	return story, failure
}

// run takes one step, and checks the invariants.
func (m *model) run(s modelStep) (stepResult, error) {
	op, known := modelOperations()[s.operation]
	if !known {
		m.t.Fatalf("there is no operation %q", s.operation)
	}
	m.title, m.step, m.intent, m.violations = "", s, intent{}, nil
	m.programs.With(func() { m.programs.Failing, m.programs.Failed = false, false })
	app, err := m.populate(s.place)
	if err == nil && op.is(onDatabase) {
		app, err = m.databaseOf(app)
	}
	if err == nil {
		m.programs.With(func() { m.programs.Failing = s.failing })
		err = m.as(m.userTitled(s.user), op, app)
	}
	result := stepResult{step: s, details: m.title}
	if _, told := errors.AsType[*cluster.Error](err); told && m.migrationFailed() {
		result.refusal, err = err, nil
	} else if isRefusal(err) {
		result.refusal, err, m.intent = err, nil, intent{frozen: true}
	}
	m.checkpoint()
	return result, errors.Join(err, m.violations)
}

func isRefusal(err error) bool {
	return slices.Contains([]cluster.Kind{cluster.KindConflict, cluster.KindNotFound, cluster.KindInvalid, cluster.KindUnplaceable,
		cluster.KindForbidden}, cluster.KindOf(err))
}

// checkpoint checks the invariants. An operation with several changes calls it after each, because the next may be refused.
func (m *model) checkpoint() {
	user := m.user
	m.user = nil
	m.violations = errors.Join(m.violations, m.check())
	m.user, m.intent, m.checked = user, intent{actor: user}, m.state()
}

// prepare lets the cluster's owner make a change that the running operation needs. Its migrations succeed.
func (m *model) prepare(change func() error) error {
	user, failing := m.user, false
	m.user, m.actor = nil, nil
	m.programs.With(func() { failing, m.programs.Failing = m.programs.Failing, false })
	err := change()
	m.user = user
	if user != nil {
		m.letLeaderFinish()
	}
	m.checkpoint()
	m.programs.With(func() { m.programs.Failing = failing })
	return err
}
