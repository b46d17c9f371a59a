//go:build slow

package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// fullCoverage is the number of seeds in which every pair of operations must meet.
const fullCoverage = 200

// pairAttempts limits the sequences for one pair that those seeds have missed.
const pairAttempts = 10

// modelCoverage counts what the seeds have exercised. Two operations meet if both succeed in the same place of one sequence.
type modelCoverage struct {
	seeds            int
	tried, succeeded map[string]int
	// met has the pairs in the order in which they ran.
	met map[[2]string]bool
}

func newModelCoverage() *modelCoverage {
	return &modelCoverage{tried: map[string]int{}, succeeded: map[string]int{}, met: map[[2]string]bool{}}
}

func (c *modelCoverage) add(story modelStory) {
	c.seeds++
	operations := modelOperations()
	for _, r := range story {
		name := r.step.operation
		if r.refusal == nil {
			c.succeeded[name]++
		} else if operations[name].is(offProject) && r.step.place.project() != "" {
			continue
		}
		c.tried[name]++
	}
	c.addMeetings(story)
}

func (c *modelCoverage) addMeetings(story modelStory) {
	earlier := map[modelPlace][]string{}
	for _, r := range story {
		if r.refusal != nil {
			continue
		}
		name, place := r.step.operation, r.step.place
		for _, first := range earlier[place] {
			c.met[[2]string{first, name}] = true
		}
		earlier[place] = append(earlier[place], name)
	}
}

// lacks reports whether two operations can meet, and have not.
func (c *modelCoverage) lacks(a, b string) bool {
	if a == b || c.met[[2]string{a, b}] || c.met[[2]string{b, a}] {
		return false
	}
	operations := modelOperations()
	return operations[a].canMeet(operations[b])
}

// complete runs short sequences for the pairs that chance has not brought together. Their seeds begin at first.
func (c *modelCoverage) complete(t *testing.T, first uint64) {
	names := slices.Sorted(maps.Keys(modelOperations()))
	for i, a := range names {
		for _, b := range names[i+1:] {
			for seed := first; seed < first+pairAttempts && c.lacks(a, b); seed++ {
				t.Run(a+" and "+b, func(t *testing.T) { c.addMeetings(checkSteps(t, seed, pairSteps(seed, a, b), false)) })
			}
		}
	}
}

// report logs a line for each operation. After enough seeds, it requires that each has met all others, and often succeeds.
func (c *modelCoverage) report(t *testing.T) {
	names := slices.Sorted(maps.Keys(modelOperations()))
	table := fmt.Sprintf("%-32s %6s %9s  %s\n", "OPERATION", "TRIED", "SUCCEEDED", "HAS NOT MET")
	var either, both int
	for _, a := range names {
		var missing []string
		for _, b := range names {
			switch before, after := c.met[[2]string{a, b}], c.met[[2]string{b, a}]; {
			case a == b:
			case before && after:
				either, both = either+1, both+1
			case before || after:
				either++
			case c.lacks(a, b):
				missing = append(missing, b)
			}
		}
		if c.seeds >= fullCoverage && (len(missing) > 0 || 5*c.succeeded[a] < c.tried[a]) {
			t.Errorf("%q has succeeded in %d of %d steps, and has not met %q", a, c.succeeded[a], c.tried[a], missing)
		}
		if len(missing) > 3 {
			missing = append(missing[:3], fmt.Sprintf("and %d more", len(missing)-3))
		}
		table += fmt.Sprintf("%-32s %6d %9d  %s\n", a, c.tried[a], c.succeeded[a], strings.Join(missing, ", "))
	}
	t.Logf("\n%sIn %d seeds, %d of %d pairs of operations met on the same app, and %d in both orders.",
		table, c.seeds, either/2, len(names)*(len(names)-1)/2, both/2)
}
