package cluster

import (
	"iter"
	"strings"
	"time"
	"unicode"

	"paas/cluster/radix"
)

// Limits of registry logins.
const (
	// MaxRegistryLogins limits the logins of one app, and also the cluster-wide logins.
	MaxRegistryLogins = 20
	// MaxRegistryPasswordBytes allows for the JSON key of a service account.
	MaxRegistryPasswordBytes = 16 << 10
)

// DockerHub is the registry of images whose names have no host.
const DockerHub Registry = "docker.io"

// Registry is the host of an image registry, optionally with a path that selects some of its repositories:
// "registry.example.com" or "registry.example.com/team".
type Registry string

var registryRE = Pattern(`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[0-9]{1,5})?(/[a-z0-9]([a-z0-9._-]*[a-z0-9])?)*$`)

// ParseRegistry accepts a registry in the forms that docker login does.
func ParseRegistry(text string) (Registry, error) {
	name := strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(text), "https://"), "http://")
	host, path, _ := strings.Cut(strings.TrimSuffix(name, "/"), "/")
	switch host {
	case "index.docker.io", "registry-1.docker.io", "registry.hub.docker.com", "hub.docker.com":
		host = string(DockerHub)
	}
	r := Registry(host)
	if path != "" && path != "v1" && path != "v2" {
		r += Registry("/" + path)
	}
	return r, r.Validate()
}

// Validate reports why r is not a registry.
func (r Registry) Validate() error {
	if len(r) > 255 || !registryRE().MatchString(string(r)) || !strings.ContainsAny(r.Host(), ".:") && r.Host() != "localhost" {
		return Invalid("registry", "registry %s is not valid", Quote(string(r))).
			Because("it must be a host name with an optional port and path, and no tag").
			WithHint("use the start of the image's name, such as registry.example.com, or docker.io for Docker Hub")
	}
	return nil
}

// Host returns r without its path.
func (r Registry) Host() string {
	host, _, _ := strings.Cut(string(r), "/")
	return host
}

// Contains reports whether a repository, named with its host, is in r.
func (r Registry) Contains(repository string) bool {
	return strings.HasPrefix(repository+"/", string(r)+"/")
}

// RegistryLogin holds the credentials with which builds pull from a registry.
type RegistryLogin struct {
	Registry Registry `json:"registry"`
	// App is the only app that may use the login; "" means all apps.
	App       AppName   `json:"app,omitempty"`
	Username  string    `json:"username"`
	Password  Secret    `json:"-" cbor:"password"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
}

// ValidateRegistryUser reports why name cannot be the user name of a registry login.
func ValidateRegistryUser(name string) error {
	if name == "" || len(name) > 255 || strings.ContainsFunc(name, func(r rune) bool { return r == ':' || r == ' ' || !unicode.IsPrint(r) }) {
		return Invalid("registry_user", "user name %s is not valid", Quote(name)).
			Because("it must have 1 to 255 characters, without spaces and colons")
	}
	return nil
}

// Scope names the apps that may use l.
func (l *RegistryLogin) Scope() string {
	if l.App == "" {
		return "all apps"
	}
	return "app " + string(l.App)
}

func registryLoginKey(app AppName, r Registry) string { return string(app) + "/" + string(r) }

// RegistryLogins yields all logins by app, then registry.
func (s *State) RegistryLogins() iter.Seq[*RegistryLogin] { return radix.Values(s.registryLogins) }

// RegistryLoginsOf yields the logins of one app, or the cluster-wide logins for "".
func (s *State) RegistryLoginsOf(app AppName) iter.Seq[*RegistryLogin] {
	return radix.Prefix(s.registryLogins, string(app)+"/")
}

// RegistryLogin returns an app's login, or nil.
func (s *State) RegistryLogin(app AppName, r Registry) *RegistryLogin {
	l, _ := radix.Get(s.registryLogins, registryLoginKey(app, r))
	return l
}

// PutRegistryLogin stores l, new or changed.
func (d *Draft) PutRegistryLogin(l RegistryLogin) {
	radix.Set(&d.s.registryLogins, registryLoginKey(l.App, l.Registry), &l)
}

// RemoveRegistryLogin drops l.
func (d *Draft) RemoveRegistryLogin(l *RegistryLogin) {
	radix.Delete(&d.s.registryLogins, registryLoginKey(l.App, l.Registry))
}
