package builder

import (
	"path/filepath"
	"testing"
)

func TestFailedPackageStepGetsANewToken(t *testing.T) {
	retries := packageRetries{filepath.Join(t.TempDir(), "retries")}
	after := func(output string) string {
		t.Helper()
		if err := retries.record("blog", output); err != nil {
			t.Fatal(err)
		}
		token, err := retries.token("blog")
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	const command, failure = `RUN apt-get install || echo "warning: cannot install $*: check"`, "  warning: cannot install libpq5: check"
	if token := after(command); token != "" {
		t.Errorf("token %q without a failure", token)
	}
	first, second := after(failure), after(failure)
	if first == "" || first == second {
		t.Errorf("two failures gave %q and %q", first, second)
	}
	if token := after(command); token != second {
		t.Errorf("a success changed the token from %q to %q", second, token)
	}
	if token, err := retries.token("shop"); token != "" || err != nil {
		t.Errorf("another app has token %q, %v", token, err)
	}
}
