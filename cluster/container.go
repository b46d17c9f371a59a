package cluster

import "strings"

// LevelProjects is the feature level of projects, container options, files, command checks and public ports.
const LevelProjects = 4

// Container has the options of a process type's containers. None of them grants access to the host.
type Container struct {
	// NoInit makes the image's program process 1.
	NoInit bool `json:"no_init,omitempty"`
	// User is "USER" or "USER:GROUP", by name or ID. Groups are supplementary groups.
	User       string   `json:"user,omitempty"`
	Groups     []string `json:"groups,omitempty"`
	WorkingDir string   `json:"working_dir,omitempty"`
	// ShmBytes is the size of /dev/shm. It counts against the memory limit, as Tmpfs does.
	ShmBytes int64   `json:"shm_bytes,omitempty"`
	Tmpfs    []Tmpfs `json:"tmpfs,omitempty"`
	// OpenFiles and Pids limit file descriptors, and processes and threads; 0 means the default.
	OpenFiles  int    `json:"open_files,omitempty"`
	Pids       int    `json:"pids,omitempty"`
	StopSignal string `json:"stop_signal,omitempty"` // "SIGQUIT"
	// TTY allocates a terminal and keeps stdin open.
	TTY      bool `json:"tty,omitempty"`
	ReadOnly bool `json:"read_only,omitempty"`
	// Hostname replaces the host name that paas gives the container.
	Hostname string `json:"hostname,omitempty"`
	// ExtraHosts are entries of /etc/hosts, as "NAME=ADDRESS".
	ExtraHosts []string `json:"extra_hosts,omitempty"`
	// Capabilities are granted in addition to DefaultCapabilities. Only OptionalCapabilities are allowed.
	Capabilities []string `json:"capabilities,omitempty"`
	// FirstRestarts is the number of crashes that a replica may have in an app's first deployment.
	FirstRestarts int `json:"first_restarts,omitempty"`
}

// Tmpfs is a file system in memory.
type Tmpfs struct {
	Path      string `json:"path"`
	SizeBytes int64  `json:"size_bytes,omitempty"` // 0 means up to the memory limit
}

// DefaultCapabilities returns the Linux capabilities of every container.
func DefaultCapabilities() []string {
	return strings.Fields("CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETGID SETUID")
}

// OptionalCapabilities returns the capabilities that Container.Capabilities may add. NET_RAW is not one of them,
// because the gateway trusts source addresses.
func OptionalCapabilities() []string { return []string{"AUDIT_WRITE", "SYS_CHROOT"} }

// MaxFileBytes limits the total size of a release's files, and MaxFiles their number.
const (
	MaxFileBytes = 1 << 20
	MaxFiles     = 200
)

// ReleaseFile is a file that is copied into each container of a release before it starts.
type ReleaseFile struct {
	Path string `json:"path"` // absolute and clean
	Mode uint32 `json:"mode"` // permission bits
	UID  int    `json:"uid,omitempty"`
	GID  int    `json:"gid,omitempty"`
	// Content is sealed like the app's config.
	Content Secret `json:"content"`
}

// Reference returns the placeholder for a variable. In a command it stands for the config variable of that name, so
// that the stored command has no secret.
func Reference(name string) string { return "${paas." + name + "}" }

var referenceRE = Pattern(`\$\{paas\.([A-Za-z_][A-Za-z0-9_.-]*)\}`)

// References returns the names of the placeholders in s, in order.
func References(s string) (names []string) {
	for _, m := range referenceRE().FindAllStringSubmatch(s, -1) {
		names = append(names, m[1])
	}
	return names
}

// ExpandReferences replaces the placeholders in s that have a value.
func ExpandReferences(s string, values map[string]Redacted) string {
	if !strings.Contains(s, "${paas.") {
		return s
	}
	return referenceRE().ReplaceAllStringFunc(s, func(ref string) string {
		if v, ok := values[ref[len("${paas."):len(ref)-1]]; ok {
			return v.Reveal()
		}
		return ref
	})
}
