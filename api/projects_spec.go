package api

import (
	"io"

	"paas/cluster"
	"paas/cluster/effect"
)

// Project is the desired state of a Compose project. Clients translate the file, so the API takes no YAML.
type Project struct {
	Name     cluster.ProjectName `json:"name"`
	Services []ProjectService    `json:"services"`
	// Revision is stored as cluster.ProjectMember.Revision, which never decreases.
	Revision int `json:"revision,omitempty"`
	// Skipped names services of the file that are left as they are.
	Skipped []string `json:"skipped,omitempty"`
	// Prune plans to destroy the services that are not in the file, and Pull to look for newer images.
	Prune bool `json:"prune,omitempty"`
	Pull  bool `json:"pull,omitempty"`
	// IfPlan is the ID of the plan that the user has accepted; "" accepts any.
	IfPlan string `json:"if_plan,omitempty"`
	// MoveData confirms ProjectPlan.Moves. Without it, a plan that has any is not applied.
	MoveData bool `json:"move_data,omitempty"`
	// Shown is ProjectPlan.Shown of the plan with the ID IfPlan. It limits MoveData, and lets a refusal name what has changed.
	Shown *Shown `json:"shown,omitempty"`
	// File is stored with the project, so that it can be edited later. Without it, the stored file is removed.
	File *ProjectFile `json:"file,omitempty"`
	// Committed marks the file of the project's own Git source. Only the server sets it.
	Committed bool `json:"-"`
}

// ProjectFile is the text that a Project was translated from, if that needs no local files.
type ProjectFile struct {
	Compose cluster.Redacted `json:"compose"`
	// Env is the text of its .env file, and Extra has the other files of a template by name.
	Env   cluster.Redacted            `json:"env,omitempty"`
	Extra map[string]cluster.Redacted `json:"extra,omitempty"`
	// The next fields are the options of the translation.
	Profiles       []string           `json:"profiles,omitempty"`
	Skip           []string           `json:"skip,omitempty"`
	Domains        []cluster.Hostname `json:"domains,omitempty"`
	AllowUnset     bool               `json:"allow_unset,omitempty"`
	PathsAsVolumes bool               `json:"paths_as_volumes,omitempty"`
	// Template names the template that the file began as. Notes tell how to sign in to it, and all viewers see them.
	Template string   `json:"template,omitempty"`
	Notes    []string `json:"notes,omitempty"`
}

// ProjectService is one service of a Project. At most one of Image, Build, Archive and Database is set. Without any, the
// app keeps its image.
type ProjectService struct {
	Name string `json:"name"`
	// App is the name of the app, unless the service exists already. Adopt accepts an existing app of that name.
	App   cluster.AppName `json:"app"`
	Adopt bool            `json:"adopt,omitempty"`

	Image    string           `json:"image,omitempty"`
	Build    *ServiceBuild    `json:"build,omitempty"`
	Archive  *ServiceArchive  `json:"archive,omitempty"`
	Database *ServiceDatabase `json:"database,omitempty"`
	// Pull is Project.Pull for this service alone.
	Pull bool `json:"pull,omitempty"`
	// Updates is "" if the file leaves the update policy open.
	Updates cluster.UpdatePolicy `json:"updates,omitempty"`
	// Declaration is nil if the app's own source defines its processes.
	Declaration *cluster.Declaration `json:"declaration,omitempty"`
	// Replicas omits the process types whose count the file leaves open.
	Replicas  map[cluster.ProcessType]int               `json:"replicas,omitempty"`
	Autoscale map[cluster.ProcessType]cluster.Autoscale `json:"autoscale,omitempty"`

	// Env and Files may contain a cluster.Reference to each of Variables, and the Args of Build to the addresses among them.
	Env       map[string]cluster.Redacted `json:"env,omitempty"`
	Files     []ServiceFile               `json:"files,omitempty"`
	Variables map[string]ServiceVariable  `json:"variables,omitempty"`
	Mounts    []ServiceMount              `json:"mounts,omitempty"`

	// Services that share one of Networks, or of which one depends on the other, reach each other at their Aliases.
	Networks  []string      `json:"networks,omitempty"`
	Aliases   []string      `json:"aliases,omitempty"`
	DependsOn []string      `json:"depends_on,omitempty"`
	Links     []ServiceLink `json:"links,omitempty"`
	// Setup names a service that runs once. A new app is closed to visitors until that has succeeded.
	Setup string `json:"setup,omitempty"`
	// A domain without a host stands for the default host name of its port.
	Domains []AddDomain          `json:"domains,omitempty"`
	Paths   []ServicePath        `json:"paths,omitempty"`
	Ports   []cluster.PublicPort `json:"ports,omitempty"`

	// CopyOf is the release of another app that becomes the service's first, and Added is cluster.ProjectMember.Adopted.
	// Only the server sets them.
	CopyOf *cluster.Release `json:"-"`
	Added  bool             `json:"-"`
	// Original is the app that a clone copies. Its settings keep their origins. Only the server sets it.
	Original *cluster.App `json:"-"`
	// Restored names the volumes that a clone fills from the backups of Original. Only the server sets it.
	Restored []cluster.VolumeName `json:"-"`
	// Templates are further variables of that first release. Only the server sets them.
	Templates ChangeConfig `json:"-"`
}

// ServiceBuild describes the build of a service.
type ServiceBuild struct {
	// Digest identifies the source and the other fields. A build is due when it changes.
	Digest string `json:"digest"`
	// FormerDigest also covers the files in .dockerignore, as the Digest of older clients did. A release with it is current.
	FormerDigest string `json:"former_digest,omitempty"`
	// Dockerfile is a path in the source, and Inline the text of a Dockerfile. Without both, the language is detected.
	Dockerfile string                      `json:"dockerfile,omitempty"`
	Inline     string                      `json:"inline,omitempty"`
	Target     string                      `json:"target,omitempty"`
	Args       map[string]cluster.Redacted `json:"args,omitempty"`
	// Secrets has the contents that the Dockerfile can mount, by ID. They are not stored.
	Secrets map[string][]byte `json:"secrets,omitempty"`
}

// ServiceArchive describes an image that the client uploads.
type ServiceArchive struct {
	// IDs has the image's ID for each platform, such as "linux/amd64". It is empty if the client lacks the archive.
	IDs map[string]string `json:"ids,omitempty"`
}

// ServiceDatabase makes a service a managed database. Empty fields have the default, or keep the current value.
type ServiceDatabase struct {
	Kind       string   `json:"kind"`
	Version    string   `json:"version,omitempty"`
	Plan       string   `json:"plan,omitempty"`
	Standby    string   `json:"standby,omitempty" enum:"async,sync,off"`
	Cache      bool     `json:"cache,omitempty"`
	Extensions []string `json:"extensions,omitempty"`
	// Settings are those of the database server.
	Settings map[string]string `json:"settings,omitempty"`
	// Reuse starts a new database on the data that an earlier one of its name has left.
	Reuse bool `json:"reuse,omitempty"`
	// Disk is the offered directory for the data. It applies when the database is created.
	Disk string `json:"disk,omitempty"`
	// CPUMilli is the CPU reservation; cluster.Off removes it.
	CPUMilli int64 `json:"cpu_milli,omitempty" minimum:"-1"`
}

// ServiceFile is a cluster.ReleaseFile in plain text.
type ServiceFile struct {
	Path    string `json:"path"`
	Mode    uint32 `json:"mode"`
	UID     int    `json:"uid,omitempty"`
	GID     int    `json:"gid,omitempty"`
	Content []byte `json:"content,omitempty"`
	// Seed marks a file of a local directory that becomes a volume.
	Seed bool `json:"seed,omitempty"`
}

// ServiceMount mounts a volume of the project.
type ServiceMount struct {
	Volume cluster.VolumeName `json:"volume"`
	Path   string             `json:"path"`
	// Process is only needed for a service without a declaration.
	Process cluster.ProcessType `json:"process,omitempty"`
	// Owner is the service whose app has the volume. By default it is the one that has it already, or else its first
	// user.
	Owner string `json:"owner,omitempty"`
	// Anonymous is set if the file gives the volume no name. The volume that the app has at Path then replaces Volume.
	Anonymous bool `json:"anonymous,omitempty"`
	// Undelivered tells why the files of a local directory are not sent. The mount is refused unless the service has
	// its data already.
	Undelivered string `json:"undelivered,omitempty"`
	// Location applies when the volume is created. Review environments and clones get no existing directory.
	Location cluster.VolumeLocation `json:"location,omitzero" required:"false"`
}

// ServiceLink is a link with a variable, or to an app outside the project.
type ServiceLink struct {
	// To is a service of the project, or else an app.
	To string `json:"to"`
	// Variable gets the URL. With Default, it is the usual variable for the target, unless Env has that.
	Variable string `json:"variable,omitempty"`
	Default  bool   `json:"default,omitempty"`
}

// VariableKind is the origin of a value that only the server knows.
type VariableKind string

const (
	// The first five are random, and generated once per project.
	VariableLowercase    VariableKind = "lowercase"    // Length lowercase letters
	VariableAlphanumeric VariableKind = "alphanumeric" // Length letters and digits
	VariableHex          VariableKind = "hex"          // Length digits
	VariableBase64       VariableKind = "base64"       // Length bytes
	VariableUUID         VariableKind = "uuid"

	VariableURL      VariableKind = "url"      // of Service at Host, or at the default host name of Port
	VariableHost     VariableKind = "host"     // likewise
	VariableDatabase VariableKind = "database" // Part of the URL of the managed database Service
	VariableUnset    VariableKind = "unset"    // an entry or file that contains it keeps its current value
)

// ServiceVariable describes a value that only the server knows.
type ServiceVariable struct {
	Kind   VariableKind `json:"kind"`
	Length int          `json:"length,omitempty"`
	// Value replaces a random value. It is stored too, so that a later apply without it does not generate another.
	Value   cluster.Redacted `json:"value,omitempty"`
	Service string           `json:"service,omitempty"`
	Host    cluster.Hostname `json:"host,omitempty"`
	Port    int              `json:"port,omitempty"`
	Part    string           `json:"part,omitempty" enum:"url,host,port,user,password,name"`
	// Optional makes an unset variable empty where there is no current value to keep.
	Optional bool `json:"optional,omitempty"`
}

// UnsetVariable returns the text of the refusal of an unset variable, by which clients recognize it.
func UnsetVariable(name string) string { return "variable " + name + " is not set" }

// ApplyService releases one service of a prepared project.
type ApplyService struct {
	Project cluster.ProjectName `json:"project"`
	Service ProjectService      `json:"service"`
	// MoveData, Shown, Skipped and Pull are those of the Project.
	MoveData bool     `json:"move_data,omitempty"`
	Shown    *Shown   `json:"shown,omitempty"`
	Skipped  []string `json:"skipped,omitempty"`
	Pull     bool     `json:"pull,omitempty"`
	// IfRelease is ServicePlan.Latest. The request is a conflict if the app has a later release.
	IfRelease cluster.ReleaseVersion `json:"if_release"`
	// Separated is that of the ServicePlan. Without it, those links stay until the next apply.
	Separated []cluster.AppName `json:"separated,omitempty"`
	// Source is the gzipped tar of the build context, or the image archive; nil unless ServicePlan.NeedsSource.
	Source io.Reader `json:"-"`
	// Commit and CommitInfo describe the origin of Source. Only the server sets them.
	Commit     string              `json:"-"`
	CommitInfo *cluster.CommitInfo `json:"-"`
}

// ProjectPlan is the difference between a Project and the cluster. It contains no values of variables or files.
type ProjectPlan struct {
	// ID changes with the plan, and with each release of its apps.
	ID      string              `json:"id"`
	Project cluster.ProjectName `json:"project"`
	// Parent is set if the project is an environment, and ParentRoles if users have access to it through that parent.
	Parent      cluster.ProjectName `json:"parent,omitempty"`
	ParentRoles bool                `json:"parent_roles,omitempty"`
	Services    []ServicePlan       `json:"services"`
	Notes       []PlanNote          `json:"notes,omitempty"`
	// Refusals prevent the plan from being applied.
	Refusals []PlanNote `json:"refusals,omitempty"`
	// Verdict is nil if there are refusals.
	Verdict *PlanVerdict `json:"verdict,omitempty"`
	// Effects are the risky results of the plan. Moves repeats those that need a confirmation; see MovesOf.
	Effects effect.List `json:"effects,omitempty"`
	Moves   []DataMove  `json:"moves,omitempty"`
	// AcceptsShown is as in Preview.
	AcceptsShown bool `json:"accepts_shown,omitempty"`
}

// Within reports whether p does no more than the accepted plan with the given ID. The last 2 digits of an ID count the
// services with downtime, and less downtime needs no new review.
func (p *ProjectPlan) Within(accepted string) bool {
	n := len(p.ID) - 2
	return accepted == p.ID || n > 0 && len(accepted) == len(p.ID) && accepted[:n] == p.ID[:n] && accepted[n:] > p.ID[n:]
}

// Changed reports whether applying p would change anything.
func (p *ProjectPlan) Changed() bool {
	for _, s := range p.Services {
		if s.Action != ActionKeep && s.Action != ActionOrphan {
			return true
		}
	}
	return false
}

// PlanAction is what happens to a service.
type PlanAction string

const (
	ActionCreate  PlanAction = "create"
	ActionUpdate  PlanAction = "update"
	ActionKeep    PlanAction = "keep"
	ActionDestroy PlanAction = "destroy"
	ActionOrphan  PlanAction = "orphan" // it is not in the file, and is kept
)

// ServicePlan lists the changes of one service.
type ServicePlan struct {
	Service string          `json:"service"`
	App     cluster.AppName `json:"app"`
	Action  PlanAction      `json:"action"`
	Changes []PlanChange    `json:"changes,omitempty"`
	// Public lists the addresses that become reachable from outside. URL is set if the service has a web process.
	Public []string `json:"public,omitempty"`
	URL    string   `json:"url,omitempty"`
	// Restricted has those addresses of Public that not everyone can use, with their restrictions, as in "an allowlist".
	Restricted map[string]string `json:"restricted,omitempty"`
	// Restart is set if running replicas are replaced, and Downtime if they stop before their successors start.
	Restart  bool `json:"restart,omitempty"`
	Downtime bool `json:"downtime,omitempty"`
	// NewRelease is set if the service gets a release or a run. Only the server sets it.
	NewRelease bool `json:"-"`
	// Separated has the linked apps of the project that the service may no longer connect to. The API omits it
	// until all servers accept it.
	Separated []cluster.AppName `json:"separated,omitempty"`
	// Pending is set if the service needs an ApplyService request, and NeedsSource if that must carry the source.
	Pending     bool                   `json:"pending,omitempty"`
	NeedsSource bool                   `json:"needs_source,omitempty"`
	Latest      cluster.ReleaseVersion `json:"latest"`
}

// PlanChange is one change of a service.
type PlanChange struct {
	Op      string `json:"op" enum:"add,change,remove"`
	Subject string `json:"subject"` // "image", "env", "volume"
	Text    string `json:"text"`
}

// PlanNote is a remark about, or a refusal of, a key of a service. Only the client knows File and Line.
type PlanNote struct {
	Service string `json:"service,omitempty"`
	Key     string `json:"key,omitempty"` // "environment.TOKEN"
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"`
	Text    string `json:"text"`
	Hint    string `json:"hint,omitempty"`
	Unset   string `json:"unset,omitempty" doc:"The variable whose missing value causes the refusal"`
	// Fixes has the hint as data; read it with AllFixes. It is a pointer so that notes stay comparable.
	Fixes *cluster.Fixes `json:"fixes,omitempty"`
}

// WithFixes returns a copy that has only these fixes, and the hint that follows from them.
func (n PlanNote) WithFixes(fixes ...cluster.Fix) PlanNote {
	if n.Hint, n.Fixes = cluster.Fixes(fixes).String(), nil; len(fixes) > 1 || len(fixes) == 1 && fixes[0].Text != n.Hint {
		n.Fixes = new(cluster.Fixes(fixes))
	}
	return n
}

// WithFix is WithFixes for one cluster.NewFix.
func (n PlanNote) WithFix(text, command string, args ...any) PlanNote {
	return n.WithFixes(cluster.NewFix(text, command, args...))
}

// AllFixes returns the fixes of n; see cluster.FixesOf.
func (n PlanNote) AllFixes() cluster.Fixes { return cluster.FixesOf(n.Hint, n.Fixes) }

// PlanVerdict is the scheduler's result for the planned state.
type PlanVerdict struct {
	// Unplaced lists the replicas for which no node has room.
	Unplaced []cluster.Unplaced `json:"unplaced,omitempty"`
	// Tolerates is the largest unit whose loss the project survives, except for Pinned: "zone", "node" or "nothing".
	Tolerates string `json:"tolerates"`
	// Limit explains why it does not survive the loss of a larger unit.
	Limit string `json:"limit,omitempty"`
	// Pinned lists the services that are down while the node with their volume is.
	Pinned []string `json:"pinned,omitempty"`
	// Nodes has a node on which each service would run. Only the server sees it.
	Nodes map[string]cluster.NodeID `json:"-"`
}

// ProjectExport describes existing apps as a project. Values of variables and files are omitted.
type ProjectExport struct {
	Project Project `json:"project"`
	// Notes name the settings and projects that it omits.
	Notes []string `json:"notes,omitempty"`
}
