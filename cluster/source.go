package cluster

import (
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Source is a Git repository whose commits an app deploys. The branch and the directory are the app's DeployBranch and
// Folder.
type Source struct {
	// ID is random, and the last element of the webhook's URL. It changes with URL.
	ID string `json:"id"`
	// URL has no credentials.
	URL   string `json:"url"`
	Forge Forge  `json:"forge"`
	// Username and Token authenticate over HTTP. Username is "" if the server accepts any.
	Username string `json:"username,omitempty"`
	Token    Secret `json:"token,omitzero"`
	// GitHubApp takes the repository's token from the cluster's GitHub App.
	GitHubApp bool `json:"github_app,omitempty"`
	// DeployKey is nil unless URL is an ssh:// URL.
	DeployKey *DeployKey `json:"deploy_key,omitempty"`
	// CA has PEM certificates that replace the host's trusted roots.
	CA string `json:"ca,omitempty"`
	// Inside allows connections to the servers' own addresses. Only owners can set it.
	Inside bool `json:"inside,omitempty"`
	// After names the CI checks that a commit must pass before it is deployed.
	After []string `json:"after,omitempty"`
	// HookSecret authenticates webhook deliveries.
	HookSecret Secret `json:"hook_secret,omitzero"`
	// ForgeHook is the forge's ID of the webhook that paas created, or 0.
	ForgeHook int64 `json:"forge_hook,omitempty"`
	Paused    bool  `json:"paused,omitempty"`
	// Last is the newest commit that was seen on the branch; nil before the first check.
	Last      *SourceCommit `json:"last,omitempty"`
	UpdatedAt time.Time     `json:"updated_at"`
	UpdatedBy string        `json:"updated_by"`
}

// Forge is the kind of API that a Git server offers.
type Forge string

// Forgejo has the API of Gitea.
const (
	ForgeNone   Forge = "none"
	ForgeGitHub Forge = "github"
	ForgeGitLab Forge = "gitlab"
	ForgeGitea  Forge = "gitea"
)

// Validate returns an error for an unknown forge.
func (f Forge) Validate() error {
	if !slices.Contains([]Forge{ForgeNone, ForgeGitHub, ForgeGitLab, ForgeGitea}, f) {
		return Invalid("git_source", "forge %s is not valid", Quote(string(f))).
			Because("it must be github, gitlab, gitea (also for Forgejo) or none")
	}
	return nil
}

// DeployKey authenticates both ends of an SSH connection to a Git server.
type DeployKey struct {
	// Seed is the Ed25519 private key.
	Seed Secret `json:"seed,omitzero"`
	// Public and HostKey have the format of authorized_keys.
	Public  string `json:"public"`
	HostKey string `json:"host_key"`
}

// CommitState is the progress of a commit of a source.
type CommitState string

// A commit that is deployed, skipped or failed is not tried again.
const (
	CommitWaiting   CommitState = "waiting" // a CI check has not finished
	CommitBlocked   CommitState = "blocked" // a CI check has failed, and may pass when it runs again
	CommitHeld      CommitState = "held"    // it needs an Approval
	CommitDeploying CommitState = "deploying"
	CommitDeployed  CommitState = "deployed"
	CommitSkipped   CommitState = "skipped"
	CommitFailed    CommitState = "failed"
)

// Ended reports whether s is final.
func (s CommitState) Ended() bool {
	return s == CommitDeployed || s == CommitSkipped || s == CommitFailed
}

// SourceCommit records what happened to a commit of a source.
type SourceCommit struct {
	Commit string      `json:"commit"`
	State  CommitState `json:"state"`
	Reason string      `json:"reason,omitempty"`
	// Info is set for the commit of a project, once it has been fetched.
	Info *CommitInfo `json:"info,omitempty"`
	// At is when the commit reached its state.
	At time.Time `json:"at"`
	// Attempts counts the deploys that were started. One that is interrupted is repeated.
	Attempts int `json:"attempts,omitempty"`
	// Before is the app's latest release when the last attempt started.
	Before  ReleaseVersion `json:"-" cbor:"before,omitempty"`
	Build   BuildID        `json:"build,omitempty"`
	Release ReleaseVersion `json:"release,omitempty"`
	// Posted is set when the forge has the commit status for State.
	Posted bool `json:"posted,omitempty"`
}

// Validate returns an error if c cannot be stored.
func (c *SourceCommit) Validate() error {
	open := []CommitState{CommitWaiting, CommitBlocked, CommitHeld, CommitDeploying}
	if !fullHashRE().MatchString(c.Commit) || !c.State.Ended() && !slices.Contains(open, c.State) || len(c.Reason) > 4096 {
		return Invalid("commit", "the record of commit %s is not valid", Quote(c.Commit))
	}
	return nil
}

const (
	// MaxSourceTokenBytes limits the access token of a source.
	MaxSourceTokenBytes = 4096
	maxSourceURLBytes   = 500
	maxSourceCABytes    = 64 << 10
	maxChecks           = 20
)

var (
	sourceIDRE   = Pattern(`^[0-9a-f]{32}$`)
	sourceUserRE = Pattern(`^[A-Za-z0-9_][A-Za-z0-9._+@-]{0,99}$`)
	sourceHostRE = Pattern(`^[a-z0-9_]([a-z0-9._-]*[a-z0-9])?$`)
	sourcePathRE = Pattern(`^(/[\pL\pN_~+@.][\pL\pN _~+@.-]*)+$`)
	scpURLRE     = Pattern(`^([^@/:]+@[^@/:]+):/?(.*)$`)
)

// Validate returns an error if s cannot be stored.
func (s *Source) Validate() error {
	u, err := ParseSourceURL(s.URL)
	if err != nil {
		return err
	}
	invalid := Invalid("git_source", "the source is not valid")
	switch {
	case !sourceIDRE().MatchString(s.ID) || u.String() != s.URL || (u.Scheme == "ssh") != (s.DeployKey != nil):
		return invalid
	case s.Username != "" && !sourceUserRE().MatchString(s.Username):
		return invalid.Because("a user name has up to 100 letters, digits and the characters . _ + @ -")
	case len(s.CA) > maxSourceCABytes:
		return invalid.Because("the CA certificates are larger than 64 KiB")
	case len(s.After) > 0 && s.Forge == ForgeNone:
		return invalid.Because("waiting for CI checks needs the API of GitHub, GitLab or Gitea").
			WithFlags("pass a token that can read the repository through the API, or remove the checks", `after=""`)
	}
	if err := s.Forge.Validate(); err != nil {
		return err
	}
	return ValidateChecks(s.After)
}

// ValidateChecks returns an error unless names can be the CI checks of a source.
func ValidateChecks(names []string) error {
	if len(names) > maxChecks {
		return Invalid("git_source", "too many CI checks").Because("the limit is %d", maxChecks)
	}
	for _, name := range names {
		if ValidateLine("check", name) != nil {
			return Invalid("git_source", "CI check %s is not valid", Quote(name)).
				Because("it must be one line of 1 to %d printable characters", maxLine)
		}
	}
	return nil
}

// ParseSourceURL parses the URL of a Git repository, and normalizes it. USER@HOST:PATH becomes an ssh:// URL. Errors do
// not repeat text, which may contain a password.
func ParseSourceURL(text string) (*url.URL, error) {
	invalid := Invalid("source_url", "the repository URL is not valid").
		WithHint("use the clone URL, such as https://git.example.com/team/shop.git")
	if m := scpURLRE().FindStringSubmatch(text); m != nil {
		text = "ssh://" + m[1] + "/" + m[2]
	}
	u, err := url.Parse(text)
	if err != nil || !slices.Contains([]string{"https", "http", "ssh"}, u.Scheme) || u.Opaque != "" {
		return nil, invalid.Because("it must be an https://, http:// or ssh:// URL")
	}
	_, hasPassword := u.User.Password()
	host, path := strings.ToLower(u.Hostname()), strings.TrimRight(u.Path, "/")
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	switch {
	case hasPassword || u.User != nil && u.Scheme != "ssh":
		return nil, invalid.Because("it contains credentials").WithFlags("remove them, and pass the token separately", "token=-")
	case u.User != nil && !sourceUserRE().MatchString(u.User.Username()):
		return nil, invalid.Because("its user name is not valid")
	case !sourceHostRE().MatchString(host) && net.ParseIP(host) == nil, u.Port() != "" && (err != nil || port == 0):
		return nil, invalid.Because("its host or port is not valid")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, invalid.Because("it must not have a query or a fragment")
	case !sourcePathRE().MatchString(path) || strings.Contains(path+"/", "/../") || strings.Contains(path+"/", "/./"):
		return nil, invalid.Because("its path does not name a repository")
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if port != 0 && port != map[string]uint64{"https": 443, "http": 80, "ssh": 22}[u.Scheme] {
		host += ":" + strconv.FormatUint(port, 10)
	}
	u = &url.URL{Scheme: u.Scheme, User: u.User, Host: host, Path: path}
	if len(u.String()) > maxSourceURLBytes {
		return nil, invalid.Because("it is longer than %d bytes", maxSourceURLBytes)
	}
	return u, nil
}
