package api

import "testing"

func TestAPlanIsWithinOneWithTheSameChangesAndNoLessDowntime(t *testing.T) {
	for _, c := range []struct {
		id, accepted string
		want         bool
	}{
		{"0123456789" + "09", "0123456789" + "09", true},
		{"0123456789" + "09", "0123456789" + "0a", true},
		{"0123456789" + "0f", "0123456789" + "10", true},
		{"0123456789" + "01", "0123456789" + "00", false},
		{"0123456789" + "00", "f123456789" + "01", false},
		{"0123456789" + "00", "0123456789" + "011", false},
		{"0123456789" + "00", "0123", false},
		{"0123456789" + "00", "", false},
		{"", "01", false},
	} {
		if got := (&ProjectPlan{ID: c.id}).Within(c.accepted); got != c.want {
			t.Errorf("plan %q within %q is %t", c.id, c.accepted, got)
		}
	}
}
