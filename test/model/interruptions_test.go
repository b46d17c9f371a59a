//go:build slow

package model

import (
	"fmt"
)

// mustRun requires that each step succeeds.
func (m *model) mustRun(format string, args ...any) {
	m.t.Helper()
	for _, s := range parseSteps(fmt.Sprintf(format, args...)) {
		if result, err := m.run(s); err != nil || result.refusal != nil {
			m.t.Fatalf("%v%s", err, modelStory{result})
		}
	}
}
