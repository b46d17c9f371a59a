package cluster

import (
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

// App is one deployable application.
type App struct {
	// ID is "" below LevelAppIDs; see Identity.
	ID        AppID     `json:"id,omitempty"`
	Name      AppName   `json:"name"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// FormerNames are those that it had before, the newest last, as far as no other app has taken them.
	FormerNames []AppName `json:"former_names,omitempty"`
	// FixedKey is the app's key where that is not its name; see Key.
	FixedKey AppKey `json:"-" cbor:"fixed_key,omitempty"`
	// NamedAt records when a renamed app got its name and each of its former names; see State.NamedAt.
	NamedAt map[AppName]time.Time `json:"-" cbor:"named_at,omitempty"`
	// Leftovers is nil unless earlier apps left data under its name, and from LevelAppIDs on.
	Leftovers *Leftovers `json:"-" cbor:"leftovers,omitempty"`

	// DeployBranch is the branch whose pushes deploy; "" means main and master.
	DeployBranch string `json:"deploy_branch,omitempty"`
	// Folder is the app's directory in the source tree; "" means the setting in the tree's paas.toml, or else its root.
	Folder string `json:"folder,omitempty"`
	// GitRetentionDays is git_retention_days of the last paas.toml that had it; nil means the default.
	GitRetentionDays *int `json:"-" cbor:"git_retention_days,omitempty"`
	// Config has the variables of the next release. A failed deployment reverts it to the config of the current
	// release.
	Config map[string]Secret `json:"config,omitempty"`
	// Formation is the desired number of replicas per process type. The default is 1 for web, and 0 for other types.
	Formation map[ProcessType]int `json:"formation,omitempty"`
	// Stopped lists the process types that have no replicas until they are started, sorted. Formation keeps
	// their numbers.
	Stopped []ProcessType `json:"stopped,omitempty"`
	// Manual holds process settings that were made before the first release; see State.ManualSettingsOf.
	Manual map[ProcessType]ManualSettings `json:"manual,omitempty"`
	// Autoscale has the rules by which load sets the numbers in Formation.
	Autoscale map[ProcessType]Autoscale `json:"autoscale,omitempty"`
	// Traffic restricts the requests that reach the app; nil allows all.
	Traffic *TrafficRules `json:"traffic,omitempty"`
	// OwnTraffic has the rules that were set by command, without the password, while Traffic includes those of the
	// current release's paas.toml. It is nil if the release has none.
	OwnTraffic *TrafficRules `json:"-" cbor:"own_traffic,omitempty"`
	// Maintenance is nil unless the app is in maintenance mode. Its replicas keep running.
	Maintenance *Maintenance `json:"maintenance,omitempty"`
	// Service is nil unless the app is a database that paas sets up.
	Service *Service `json:"service,omitempty"`
	// Logins of a service, the newest first. There are two while its password is rotated.
	Logins []Login `json:"-" cbor:"logins,omitempty"`
	// Pair is nil unless the service has a standby, and Upgrade unless it takes part in a major upgrade.
	Pair    *Pair    `json:"pair,omitempty"`
	Upgrade *Upgrade `json:"upgrade,omitempty"`
	// Links lead to the apps and services that its containers may connect to.
	Links []Link `json:"links,omitempty"`
	// NextLink is the first number that a new link tries. Numbers go round, because a replica may
	// still know the address of a link that was removed.
	NextLink int `json:"-" cbor:"next_link,omitempty"`
	// Jobs has the progress of the process types with a schedule.
	Jobs map[ProcessType]JobState `json:"jobs,omitempty"`
	// Source is nil unless the app follows a Git repository.
	Source *Source `json:"source,omitempty"`
	// Child is nil unless the app is part of a review app or a test run.
	Child *Child `json:"child,omitempty"`
	// Reviews is nil unless review apps are on.
	Reviews *Reviews `json:"reviews,omitempty"`
	// Project is nil unless a Compose file declares the app.
	Project *ProjectMember `json:"project,omitempty"`
	// Ports are the app's public TCP ports, sorted.
	Ports []PublicPort `json:"ports,omitempty"`
	// Generation is incremented by each restart of a process type. Allocations of a lower generation are replaced one
	// surge at a time.
	Generation map[ProcessType]uint64 `json:"generation,omitempty"`

	// Current is the release that serves; 0 before the first success.
	Current ReleaseVersion `json:"current"`
	// Canary is the new release that gets a share of the requests; nil without one.
	Canary *Canary `json:"canary,omitempty"`
	// Latest is the highest release number in use.
	Latest ReleaseVersion `json:"latest"`
	// Destroying is set by a destroy: everything of the app is being removed, and
	// the app itself goes when its last allocation is gone.
	Destroying bool `json:"destroying,omitempty"`
	// Index is the Raft index of the app's last change.
	Index uint64 `json:"index"`
}

// Quantity returns how many replicas of t the app wants now: none of a type that is stopped.
func (a *App) Quantity(t ProcessType) int {
	if a.Stops(t) {
		return 0
	}
	return a.Scaled(t)
}

// Stops reports whether t was stopped.
func (a *App) Stops(t ProcessType) bool { return slices.Contains(a.Stopped, t) }

// Scaled returns how many replicas of t the app has while t is not stopped. A job has none.
func (a *App) Scaled(t ProcessType) int {
	if _, job := a.Jobs[t]; job {
		return 0
	}
	if n, ok := a.Formation[t]; ok {
		return n
	}
	if t == ProcessWeb {
		return 1
	}
	return 0
}

// Deploys reports whether a push to branch deploys the app.
func (a *App) Deploys(branch string) bool {
	if a.DeployBranch != "" {
		return branch == a.DeployBranch
	}
	return branch == "main" || branch == "master"
}

// MaxReplicas bounds the formation of one process type.
const MaxReplicas = 1000

// Release is one immutable version of an app: image, config and process table. Only the
// rotation of a linked service's password replaces values of its config.
type Release struct {
	App         AppName                 `json:"app"`
	Version     ReleaseVersion          `json:"version"`
	CreatedAt   time.Time               `json:"created_at"`
	CreatedBy   string                  `json:"created_by"`
	Description string                  `json:"description"` // "Deploy 4f2c9e1", "Set LOG_LEVEL", "Rollback to v7"
	State       ReleaseState            `json:"state"`
	Build       BuildID                 `json:"build,omitempty"`
	Commit      string                  `json:"commit,omitempty"` // full hash
	Image       Image                   `json:"image"`
	Config      map[string]Secret       `json:"config,omitempty"`
	Processes   map[ProcessType]Process `json:"processes"`
	RollbackOf  ReleaseVersion          `json:"rollback_of,omitempty"`
	Rollout     Rollout                 `json:"rollout"`
	// Pushed is set if the release was built from Commit in the app's repository.
	Pushed bool `json:"pushed,omitempty"`
	// Prebuilt is the reference of the image that was deployed as it is; "" if source was built.
	Prebuilt string `json:"prebuilt,omitempty"`
	// Variants are the same prebuilt image for other architectures than that of Image.
	Variants []Image `json:"variants,omitempty"`
	// CommitInfo describes Commit; nil if it is unknown.
	CommitInfo *CommitInfo `json:"commit_info,omitempty"`
	// PromotedFrom is the app that the image was promoted from; "" if it was deployed to this app.
	PromotedFrom AppName `json:"promoted_from,omitempty"`
	// Files are copied into each container, sorted by path.
	Files []ReleaseFile `json:"files,omitempty"`
	// Declaration is nil unless a Compose file states the release's processes.
	Declaration *Declaration `json:"-" cbor:"declaration,omitempty"`
	// Mounts are those that the release had when a later release of a Compose service changed them. They are restored
	// with it. If it is nil, the release has the app's present mounts.
	Mounts *MountSet `json:"-" cbor:"mounts,omitempty"`
	// SourceDigest identifies the files and build options of a Compose service that was built; "" for other releases.
	SourceDigest string `json:"-" cbor:"source_digest,omitempty"`
	// Origin is nil for databases, and for releases from before LevelDelivery.
	Origin *Origin `json:"-" cbor:"origin,omitempty"`
}

// CommitInfo has the first line of a commit's message, and the name of its author.
type CommitInfo struct {
	Subject string `json:"subject"`
	Author  string `json:"author"`
}

// Origin records what a release's source declared, so that another app can release the image as if it had built it.
// Its secrets are sealed like the config of the release's app.
type Origin struct {
	Method string `json:"method,omitempty"`
	// Processes are those of the source, without manual settings. Declared are the settings that it states.
	Processes map[ProcessType]Process        `json:"processes,omitempty"`
	Declared  map[ProcessType]ManualSettings `json:"declared,omitempty"`
	Formation map[ProcessType]int            `json:"formation,omitempty"`
	Canary    *Canary                        `json:"canary,omitempty"`
	Volumes   []string                       `json:"volumes,omitempty"`
	// Defaults are the default values of variables. Generated maps variables with a random default to their
	// generator, and Required lists variables without a default.
	Defaults  map[string]Secret `json:"defaults,omitempty"`
	Generated map[string]string `json:"generated,omitempty"`
	Required  []string          `json:"required,omitempty"`
	// Args are the build arguments that the config could set. Bundled is set if the build may have embedded public
	// variables. Embedded has the values that the build got for both.
	Args     []string          `json:"args,omitempty"`
	Bundled  bool              `json:"bundled,omitempty"`
	Embedded map[string]Secret `json:"embedded,omitempty"`
}

// Images returns the release's image and its variants.
func (r *Release) Images() []Image { return append([]Image{r.Image}, r.Variants...) }

// ImageFor returns the image for a node of an architecture, and whether the node can run it.
func (r *Release) ImageFor(arch string) (Image, bool) {
	if i := slices.IndexFunc(r.Variants, func(v Image) bool { return v.Arch == arch }); i >= 0 {
		return r.Variants[i], true
	}
	return r.Image, r.Image.Arch == "" || arch == "" || r.Image.Arch == arch
}

// Rollout configures how a release replaces the previous one.
type Rollout struct {
	// Surge limits the replicas of a type beyond its quantity; 0 means 1/4 of the quantity, and at least 1.
	Surge int `json:"surge,omitempty"`
	// MinHealthy is the time for which a new replica must be healthy before an old one drains; 0 means
	// DefaultMinHealthy.
	MinHealthy time.Duration `json:"min_healthy_ns,omitempty"`
	// Deadline is the time without progress, in addition to MinHealthy, after which the deployment fails; 0 means
	// DefaultProgress.
	Deadline time.Duration `json:"deadline_ns,omitempty"`
	// Drain bounds how long a drained replica may finish its requests; 0 means DefaultDrain.
	Drain time.Duration `json:"drain_ns,omitempty"`
}

const (
	// DefaultMinHealthy catches processes that bind their port and then die.
	DefaultMinHealthy = 500 * time.Millisecond
	// DefaultProgress is the boot limit plus time to fetch the image.
	DefaultProgress = 3 * time.Minute
	// DefaultDrain is kamal-proxy's and Heroku's 30 s.
	DefaultDrain = 30 * time.Second
)

// SurgeOf returns the surge for quantity replicas.
func (r Rollout) SurgeOf(quantity int) int {
	if r.Surge > 0 {
		return r.Surge
	}
	return max(1, (quantity+3)/4)
}

// Patience returns the time for which a rollout may make no progress. It includes MinHealthy, because waiting for that
// is not a delay.
func (r Rollout) Patience() time.Duration {
	if r.Deadline > 0 {
		return r.Deadline + r.MinHealthy
	}
	return DefaultProgress + r.MinHealthy
}

// Build is one attempt to make an image from source.
type Build struct {
	ID         BuildID    `json:"id"`
	App        AppName    `json:"app"`
	State      BuildState `json:"state"`
	Method     string     `json:"method,omitempty"` // "dockerfile", "go", "node", "python", "static", "image"
	Reason     string     `json:"reason,omitempty"` // why this method
	Commit     string     `json:"commit,omitempty"`
	Image      Image      `json:"image"`
	CreatedAt  time.Time  `json:"created_at"`
	CreatedBy  string     `json:"created_by"`
	FinishedAt time.Time  `json:"finished_at,omitzero"`
	Failure    string     `json:"failure,omitempty"` // one line for users
	Node       NodeID     `json:"node"`              // where its log lies
	// Bases are the images that it began with, in the order of the Dockerfile. A static site has none.
	Bases []Base `json:"bases,omitempty"`
}

// Deployment moves an app from one release to another. At most one per app is
// not ended.
type Deployment struct {
	ID         DeploymentID    `json:"id"`
	App        AppName         `json:"app"`
	Release    ReleaseVersion  `json:"release"`
	From       ReleaseVersion  `json:"from"` // 0 for the first
	State      DeploymentState `json:"state"`
	CreatedAt  time.Time       `json:"created_at"`
	ProgressAt time.Time       `json:"progress_at"` // last step forward; the deadline counts from here
	FinishedAt time.Time       `json:"finished_at,omitzero"`
	Failure    *Failure        `json:"failure,omitempty"`
	// Returns is set if From was healthy when the deployment began. It is restored if Release does not stay up; see
	// State.OnTrial.
	Returns bool `json:"returns,omitempty"`
	// MovesData is set if Release uses another database or volume than From. Returns is then false.
	MovesData bool `json:"moves_data,omitempty"`
	// Relink is nil unless the release sets the variables of a link.
	Relink *Relink `json:"-" cbor:"relink,omitempty"`
	// Push is the branch update of a git push. It is applied when the deployment succeeds.
	Push *RefMove `json:"push,omitempty"`
	// Canary describes the result of its canary, or why a requested canary was skipped.
	Canary string `json:"canary,omitempty"`
	// CommandAt is the start time of the release command, which runs only once; zero until then.
	CommandAt time.Time `json:"command_at,omitzero"`
	// Index is the Raft index of the last change.
	Index uint64 `json:"index"`
}

// LevelDataOwners is the feature level from which an app stays with its data: rollbacks keep the variables of links and
// manual settings, volumes are restored in place, and projects own their generated secrets.
const LevelDataOwners = 5

// Relink is the change of an app's links that a deployment carries. If that fails, each link has the variables that it
// had before.
type Relink struct {
	Link   Link   `json:"link"`
	Before []Link `json:"before,omitempty"`
}

// Failure is the evidence of a deployment that was reverted. Log lines are not
// part of it: they may hold an app's secrets and never go through Raft.
type Failure struct {
	Code       string       `json:"code"` // "rollout.crashed", "rollout.unhealthy", "rollout.oom", "rollout.unplaceable", "rollout.deadline", "rollout.image", "release.failed", "live.crashed", "canary.errors", "canary.slow", "cancelled"
	Message    string       `json:"message"`
	Allocation AllocationID `json:"allocation,omitempty"`
	Instance   string       `json:"instance,omitempty"` // "web.3"
	Node       NodeID       `json:"node,omitempty"`
	ExitCode   int          `json:"exit_code,omitempty"`
}

// Domain routes one host name to an app, in addition to NAME.DOMAIN.
type Domain struct {
	Host      Hostname  `json:"host"`
	App       AppName   `json:"app"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// Redirect is another host name of the app to which requests are redirected; "" routes them to the app.
	Redirect Hostname `json:"redirect,omitempty"`
	// Port is the port of the web process that gets the requests; 0 means Process.Port.
	Port int `json:"port,omitempty"`
}

// Private reports whether no public certificate authority would sign h:
// localhost, single labels, and the reserved or private suffixes of RFC 6761,
// RFC 8375 and common use.
func (h Hostname) Private() bool {
	s := "." + string(h)
	for _, suffix := range []string{".localhost", ".local", ".internal", ".test", ".lan", ".home.arpa", ".example", ".invalid"} {
		if strings.HasSuffix(s, suffix) {
			return true
		}
	}
	return !strings.Contains(string(h), ".")
}

// Launcher is the entrypoint of images that buildpacks made. It prepares the environment of any command.
const Launcher = "/cnb/lifecycle/launcher"

// Born identifies an app in node reports, because a rename or a new app may change the meaning of a name while a report
// is in flight. It is 0 for a nil app and for an app without a creation time.
func (a *App) Born() int64 {
	if a == nil || a.CreatedAt.IsZero() {
		return 0
	}
	return a.CreatedAt.UnixNano()
}

// BornOf returns App.Born of the named app, or 0 if there is none.
func (s *State) BornOf(name AppName) int64 {
	a, _ := radix.Get(s.apps, name)
	return a.Born()
}

// Reporter returns the current name of the app that a node reports with name and born. It returns "" if that app is
// gone and another app has its name. Older nodes send a born of 0; then only the name is used.
func (s *State) Reporter(name AppName, born int64) AppName {
	now := s.CurrentName(name)
	if born == 0 || s.BornOf(now) == born {
		return now
	}
	for a := range radix.Values(s.apps) {
		if a.Born() == born {
			return a.Name
		}
	}
	if _, taken := radix.Get(s.apps, now); taken {
		return ""
	}
	return name
}
