package cluster

import (
	"errors"
	"testing"
)

func TestUnknownNamesListTheKnownOnes(t *testing.T) {
	var r Role
	var e *Error
	if err := r.UnmarshalText([]byte("admin")); !errors.As(err, &e) || e.Reason != "valid values: none, visitor, viewer, developer, operator, owner" {
		t.Errorf("a role admin: %+v", e)
	}
}
