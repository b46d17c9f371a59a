package builder

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/registry"

	"paas/cluster"
)

// Login holds the credentials for a registry. The zero value pulls anonymously.
type Login struct {
	Registry cluster.Registry
	Username string
	Password cluster.Redacted
}

// dockerHubIndex is the address under which Docker knows the credentials for Docker Hub.
const dockerHubIndex = "https://index.docker.io/v1/"

func (l Login) authConfig() registry.AuthConfig {
	c := registry.AuthConfig{Username: l.Username, Password: l.Password.Reveal(), ServerAddress: l.Registry.Host()}
	if c.ServerAddress == string(cluster.DockerHub) {
		c.ServerAddress = dockerHubIndex
	}
	return c
}

// CheckLogin asks the registry, through the engine, whether it accepts a login. If not, the error is of KindConflict.
func (b *Builder) CheckLogin(ctx context.Context, l Login) error {
	failed := cluster.Conflict("registry_login", "cannot log in to %s", l.Registry)
	if b.ours(l.Registry.Host() + "/image") {
		return failed.Because("its port is that of the cluster's own registry").WithHint("use a registry on another port")
	}
	if _, err := b.engine.negotiate(ctx); err != nil {
		return err
	}
	_, err := b.engine.client().RegistryLogin(ctx, l.authConfig())
	if err == nil {
		return nil
	}
	if err := unreachable("log in to "+string(l.Registry), err); ctx.Err() != nil || cluster.KindOf(err) == cluster.KindUnavailable {
		return err
	}
	failed = failed.Because("%s", registryText(err))
	if failure := classifyPull(err); failure == pullUnreachable || failure == pullNotFound {
		return failed.WithHint("check the registry's name, and that Docker on the servers can reach it and trusts its certificate")
	}
	return failed.WithHint("check the user name and password; many registries need an access token instead of the password")
}

// repositoryName returns an image's repository with its host, as in "docker.io/library/node"; "" for an image ID.
func repositoryName(ref string) string {
	named, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return ""
	}
	return named.Name()
}

// RepositoryName returns the repository of an image in the form that Request.CheckRegistry gets.
func RepositoryName(ref string) string { return repositoryName(ref) }

// isOfficial reports whether ref is an official image of Docker Hub. These are public, even if pulled with a login.
func isOfficial(ref string) bool { return strings.HasPrefix(repositoryName(ref), "docker.io/library/") }

// loginFor returns the login with which the build pulls ref.
func (j *job) loginFor(ref string) Login {
	for _, l := range j.req.Logins {
		if l.Registry.Contains(repositoryName(ref)) {
			return l
		}
	}
	return Login{}
}

// currentLogin is loginFor with a fresh token, if the registry needs one.
func (j *job) currentLogin(ctx context.Context, ref string) (Login, error) {
	if j.req.ExchangeLogin == nil {
		return j.loginFor(ref), nil
	}
	return j.req.ExchangeLogin(ctx, j.loginFor(ref))
}

// pullWithLogin pulls an image with the current credentials of the app's login for it.
func (j *job) pullWithLogin(ctx context.Context, ref, arch string) error {
	login, err := j.currentLogin(ctx, ref)
	if e, ours := errors.AsType[*cluster.Error](err); ours && ctx.Err() == nil {
		failed := &pullError{failure: pullDenied, text: e.Reason, at: time.Now()}
		if cluster.KindOf(e) == cluster.KindUnavailable {
			failed.failure = pullUnreachable
		}
		return failed
	} else if err != nil {
		return err
	}
	return j.b.engine.pull(ctx, ref, arch, login, j.out)
}

// fingerprint identifies credentials without revealing them. It is "" for the zero Login.
func (b *Builder) fingerprint(l Login) string {
	if l == (Login{}) {
		return ""
	}
	mac := hmac.New(sha256.New, []byte(b.Endpoint().Password.Reveal()))
	_, _ = mac.Write([]byte(l.Registry.Host() + "\x00" + l.Username + "\x00" + l.Password.Reveal())) // hashes never fail
	return hex.EncodeToString(mac.Sum(nil)[:16])
}
