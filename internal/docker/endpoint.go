package docker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/docker/client"

	"paas/cluster"
)

// Endpoint is the address of an engine, and the source of that address.
type Endpoint struct {
	Host string // "unix:///var/run/docker.sock", "tcp://10.0.0.7:2376"; never empty
	// Context is the docker context that gave the address. It is "" for DOCKER_HOST and for the default.
	Context string
	tls     string // folder of the context's certificates; "" if it has none
}

// defaultContext is the docker command's name for the engine of the environment.
const defaultContext = "default"

// Find returns the endpoint that the docker command uses. In order of precedence, that is DOCKER_HOST, the context in
// DOCKER_CONTEXT, the context selected with "docker context use", or the local engine. It returns an error if the
// selected context is unusable.
func Find() (Endpoint, error) {
	if host := os.Getenv(client.EnvOverrideHost); host != "" {
		return Endpoint{Host: host}, nil
	}
	dir := configDir()
	name := cmp.Or(os.Getenv("DOCKER_CONTEXT"), currentContext(dir))
	if name == "" || name == defaultContext {
		return Endpoint{Host: client.DefaultDockerHost}, nil
	}
	return readContext(dir, name)
}

// configDir returns the docker command's configuration folder, or "" if the user has no home directory.
func configDir() string {
	if dir := os.Getenv("DOCKER_CONFIG"); dir != "" {
		return dir
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".docker")
}

// currentContext returns the context selected with "docker context use". Like the docker command, it ignores an
// unreadable file.
func currentContext(dir string) string {
	data, err := os.ReadFile(filepath.Join(dir, "config.json"))
	if err != nil {
		return ""
	}
	var config struct {
		CurrentContext string `json:"currentContext"`
	}
	if json.Unmarshal(data, &config) != nil {
		return ""
	}
	return config.CurrentContext
}

// readContext reads a context from the docker command's store, where its folder is named by the hash of its name.
func readContext(dir, name string) (Endpoint, error) {
	sum := sha256.Sum256([]byte(name))
	id := hex.EncodeToString(sum[:])
	data, err := os.ReadFile(filepath.Join(dir, "contexts", "meta", id, "meta.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return Endpoint{}, unusable(name, "context not found in %s", dir)
	}
	if err != nil {
		return Endpoint{}, unusable(name, "%v", err).Wrap(err)
	}
	var meta struct {
		Endpoints struct {
			Docker struct {
				Host          string
				SkipTLSVerify bool
			} `json:"docker"`
		}
	}
	if err := json.Unmarshal(data, &meta); err != nil {
		return Endpoint{}, unusable(name, "its metadata is invalid: %v", err).Wrap(err)
	}
	at := meta.Endpoints.Docker
	switch {
	case at.Host == "":
		return Endpoint{}, unusable(name, "it has no Docker endpoint")
	case strings.HasPrefix(at.Host, "ssh://"):
		return Endpoint{}, unusable(name, "it connects to %s over SSH, but paas must run on the same host as Docker", at.Host)
	case at.SkipTLSVerify:
		return Endpoint{}, unusable(name, "it skips TLS verification for %s", at.Host)
	}
	e := Endpoint{Host: at.Host, Context: name}
	if files := filepath.Join(dir, "contexts", "tls", id, "docker"); isDir(files) {
		e.tls = files
	}
	return e, nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func unusable(name, format string, args ...any) *cluster.Error {
	return cluster.Errorf(cluster.KindUnavailable, "docker_context", "cannot use the Docker context %q", name).
		Because(format, args...).
		WithHint("use the local Docker: docker context use " + defaultContext +
			"\nif DOCKER_CONTEXT is set: unset DOCKER_CONTEXT")
}
