package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/cron"
)

// DefaultUpdateSchedule opens a maintenance window each night.
const DefaultUpdateSchedule = "0 3 * * *"

// UpdatePolicy determines how paas handles newer images. The zero value means UpdatesOff.
type UpdatePolicy string

const (
	UpdatesOff    UpdatePolicy = "off"
	UpdatesNotify UpdatePolicy = "notify" // check daily, and fire an alert
	UpdatesDigest UpdatePolicy = "digest" // deploy the tag when it moves
	UpdatesPatch  UpdatePolicy = "patch"  // also deploy the newest X.Y.* with the same suffix
)

// UpdatePolicies returns all policies, from the least to the most active.
func UpdatePolicies() []UpdatePolicy {
	return []UpdatePolicy{UpdatesOff, UpdatesNotify, UpdatesDigest, UpdatesPatch}
}

// Validate refuses an unknown policy, and the zero value.
func (p UpdatePolicy) Validate() error {
	if !slices.Contains(UpdatePolicies(), p) {
		return Invalid("updates", "update policy %s is not valid", Quote(string(p))).Because("it must be off, notify, digest or patch")
	}
	return nil
}

// Effect describes p in a few words.
func (p UpdatePolicy) Effect() string {
	return cmp.Or(map[UpdatePolicy]string{UpdatesNotify: "check daily and alert", UpdatesDigest: "deploy the tag when it moves",
		UpdatesPatch: "deploy the newest patch version"}[p], "check only on request")
}

// Checks reports whether paas contacts the registry without a request.
func (p UpdatePolicy) Checks() bool { return p == UpdatesNotify || p.Deploys() }

// Deploys reports whether paas deploys newer images.
func (p UpdatePolicy) Deploys() bool { return p == UpdatesDigest || p == UpdatesPatch }

// Suits returns the reason why p cannot follow an image, or nil. image is "" for an app that is built from source.
func (p UpdatePolicy) Suits(app *App, image string) error {
	refused := Conflict("updates", "app %s cannot have the update policy %s", app.Name, p)
	version, _ := ParseImageVersion(image)
	switch {
	case !p.Checks():
		return nil
	case image == "":
		return refused.Because("it does not run an image from a registry").
			WithFix("an app that paas builds gets newer base images", "paas rebuild -a %s", app.Name)
	case strings.Contains(image, "@"):
		return refused.Because("its image is pinned to a digest").WithHint("deploy the image by its tag")
	case app.Service != nil && p.Deploys():
		return refused.Because("the images of managed databases are only reported").
			WithFix("get an alert instead", "paas updates set --policy notify -a %s", app.Name)
	case p == UpdatesPatch && len(version.Numbers) != 3:
		return refused.Because("the tag of %s is not a version such as 1.2.3", image).
			WithHint("use such a tag, or follow this one with the policy digest")
	}
	return nil
}

// UpdateSettings are what users choose about image updates.
type UpdateSettings struct {
	Policy UpdatePolicy `json:"policy,omitempty"`
	// Schedule is a cron expression for the start of the maintenance window; "" means DefaultUpdateSchedule.
	Schedule string `json:"schedule,omitempty"`
	// Timezone is an IANA name; "" means UTC.
	Timezone string `json:"timezone,omitempty"`
}

// WithDefaults fills in the empty fields.
func (s UpdateSettings) WithDefaults() UpdateSettings {
	return UpdateSettings{cmp.Or(s.Policy, UpdatesOff), cmp.Or(s.Schedule, DefaultUpdateSchedule), cmp.Or(s.Timezone, "UTC")}
}

// Windows returns the times at which a maintenance window opens. It reads the zone database, so commands must not call it.
func (s UpdateSettings) Windows() (cron.Zoned, error) { return s.job().Schedule() }

// Validate checks the fields that are set.
func (s UpdateSettings) Validate() error {
	return cmp.Or(s.WithDefaults().Policy.Validate(), s.job().Validate())
}

// job returns a job with the schedule, so that both accept the same expressions and time zones.
func (s UpdateSettings) job() *Job {
	s = s.WithDefaults()
	return &Job{Cron: s.Schedule, Timezone: s.Timezone, Concurrency: ConcurrencyForbid, MissedFires: MissedFiresOne, Timeout: time.Hour}
}

// ImageUpdates has an app's update policy and its history. The history outlasts the policy.
type ImageUpdates struct {
	Settings UpdateSettings `json:"settings"`
	// FromFile is set if a Compose file has set the policy, which then ends when it leaves the file.
	FromFile bool `json:"from_file,omitempty"`
	// Handled is the time up to which maintenance windows were used or missed.
	Handled time.Time `json:"handled,omitzero"`
	// Check is the latest result from the registry, and Last the latest update. Both may be nil.
	Check *ImageCheck  `json:"check,omitempty"`
	Last  *ImageUpdate `json:"last,omitempty"`
	// Tried lists the images that updates have released, the oldest first. None is released a second time.
	Tried []TriedImage `json:"tried,omitempty"`
	// Lineage has the image that a user deployed, and then the patch versions that updates have chosen in its place.
	Lineage []string `json:"lineage,omitempty"`
}

// TriedImage is an image that an update has released.
type TriedImage struct {
	Digest string `json:"digest"`
	Failed bool   `json:"failed,omitempty"`
}

// ImageCheck is what a registry has for an image.
type ImageCheck struct {
	// At is the time of the latest success; zero if there was none for Image.
	At    time.Time `json:"at,omitzero"`
	Image string    `json:"image"`
	// Digest is the one that the tag of Image has in the registry; "" if the tag is gone.
	Digest string `json:"digest,omitempty"`
	// Patches are the newest patch versions above Image, the newest first.
	Patches []Base `json:"patches,omitempty"`
	// Newest is the image with the highest version, if that is beyond a patch.
	Newest string `json:"newest,omitempty"`
	// Error is set if the latest check failed. No automatic check follows before RetryAt, and with RateLimited none at all.
	Error       string    `json:"error,omitempty"`
	RetryAt     time.Time `json:"retry_at,omitzero"`
	RateLimited bool      `json:"rate_limited,omitempty"`
}

// UpdatePhase is the progress or the result of an ImageUpdate.
type UpdatePhase string

const (
	UpdateBackingUp UpdatePhase = "backing-up"
	UpdateDeploying UpdatePhase = "deploying"
	UpdateSucceeded UpdatePhase = "succeeded"
	UpdateFailed    UpdatePhase = "failed"  // its release was rolled back
	UpdateSkipped   UpdatePhase = "skipped" // it made no release, so the next window tries again
)

// ImageUpdate is one deployment of a newer image, after a backup.
type ImageUpdate struct {
	From      string      `json:"from"`
	To        Base        `json:"to"`
	Phase     UpdatePhase `json:"phase"`
	StartedAt time.Time   `json:"started_at"`
	// After is the app's latest release at the start. The update's own release is the next one, or there is none.
	After ReleaseVersion `json:"after"`
	// Attempts counts the leaders that have begun its backups.
	Attempts int `json:"attempts,omitempty"`
	// Reason explains why it failed or was skipped.
	Reason string `json:"reason,omitempty"`
	// RequestedBy is the user who has started it, or "". It does not depend on the policy then.
	RequestedBy string `json:"requested_by,omitempty"`
}

// Active reports whether the update is in progress. u may be nil.
func (u *ImageUpdate) Active() bool {
	return u != nil && (u.Phase == UpdateBackingUp || u.Phase == UpdateDeploying)
}

// OwnUpdates returns a shallow copy of a.Updates, or the zero value.
func (a *App) OwnUpdates() ImageUpdates { return *cmp.Or(a.Updates, &ImageUpdates{}) }

// Supersedes reports whether updates have led from the image declared to the image running. Applying a file with the
// former then keeps the latter.
func (u ImageUpdates) Supersedes(running, declared string) bool {
	now, _ := ParseImageVersion(running)
	then, _ := ParseImageVersion(declared)
	return slices.Contains(u.Lineage, running) && slices.Contains(u.Lineage, declared) && now.Compare(then) > 0
}

// SplitImage returns the name and the tag of a reference, without its digest. The default tag is latest.
func SplitImage(ref string) (name, tag string) {
	ref, _, _ = strings.Cut(ref, "@")
	if i := strings.LastIndexByte(ref, ':'); i > strings.LastIndexByte(ref, '/') {
		return ref[:i], ref[i+1:]
	}
	return ref, "latest"
}

// ImageVersion is a tag such as v1.2.3-alpine.
type ImageVersion struct {
	Prefix  string // "v" or ""
	Numbers []int  // 1 to 3
	Suffix  string
}

var imageVersionRE = Pattern(`^(v?)([0-9]{1,9}(?:\.[0-9]{1,9}){0,2})([-_][A-Za-z0-9_.-]*)?$`)

// ParseImageVersion reads the tag of a reference. It returns false if that is not a version.
func ParseImageVersion(ref string) (v ImageVersion, ok bool) {
	_, tag := SplitImage(ref)
	m := imageVersionRE().FindStringSubmatch(tag)
	if m == nil {
		return v, false
	}
	for part := range strings.SplitSeq(m[2], ".") {
		n, _ := strconv.Atoi(part) // at most 9 digits
		v.Numbers = append(v.Numbers, n)
	}
	v.Prefix, v.Suffix = m[1], m[3]
	return v, true
}

// Compare orders versions by their numbers.
func (v ImageVersion) Compare(w ImageVersion) int { return slices.Compare(v.Numbers, w.Numbers) }

// SameForm reports whether two versions differ only in the values of their numbers.
func (v ImageVersion) SameForm(w ImageVersion) bool {
	return v.Prefix == w.Prefix && v.Suffix == w.Suffix && len(v.Numbers) == len(w.Numbers)
}

// PatchOf reports whether v is a later patch version of w.
func (v ImageVersion) PatchOf(w ImageVersion) bool {
	return v.SameForm(w) && len(v.Numbers) == 3 && slices.Equal(v.Numbers[:2], w.Numbers[:2]) && v.Compare(w) > 0
}
