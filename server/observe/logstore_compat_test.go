package observe

import (
	"errors"
	"testing"
)

func TestReleasedServersWithoutStoresAreRecognized(t *testing.T) {
	released := errors.New("501 Not Implemented: no server keeps any telemetry")
	if !errors.Is(asNoStores(released), errNoStores) {
		t.Errorf("%q is not recognized", released)
	}
}
