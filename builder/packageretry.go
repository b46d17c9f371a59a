package builder

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"paas/builder/recipe"
	"paas/cluster"
	"paas/identity"
	"paas/internal/atomicfile"
)

// packageRetries stores a token for each app whose optional system packages could not be installed. That step succeeds
// anyway, so the engine caches it. A new token in the Dockerfile makes the next build run the step again.
type packageRetries struct{ dir string }

// token returns the app's value for recipe.Options.Retry.
func (r packageRetries) token(app cluster.AppKey) (string, error) {
	token, err := os.ReadFile(filepath.Join(r.dir, string(app)))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(token), err
}

// record replaces the app's token if the output of its build reports missing packages. The token stays after a
// success, because the cache still has the failed step under the earlier one.
func (r packageRetries) record(app cluster.AppKey, output string) error {
	if !recipe.LacksPackages(output) {
		return nil
	}
	if err := os.MkdirAll(r.dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(r.dir, string(app)), []byte(identity.NewID()), 0o600)
}
