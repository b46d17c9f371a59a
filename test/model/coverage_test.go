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
	earlier := map[modelPlace][]string{}
	for _, r := range story {
		name, place := r.step.operation, r.step.place
		c.tried[name]++
		if r.refusal != nil {
			continue
		}
		c.succeeded[name]++
		for _, first := range earlier[place] {
			c.met[[2]string{first, name}] = true
		}
		earlier[place] = append(earlier[place], name)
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
			default:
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
