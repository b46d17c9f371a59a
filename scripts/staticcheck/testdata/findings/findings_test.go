package findings

import "testing"

func TestRun(t *testing.T) {
	used_by_a_test()
	err := Run(true) // want is never used
	err = Run(false)
	t.Log(err)
}
