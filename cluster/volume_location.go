package cluster

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// DefaultDisk stands for Docker's own storage in a request that would otherwise keep a volume's disk.
	DefaultDisk = "default"
	// VolumesDirectory is the directory in an offer that holds the volumes which paas creates there.
	VolumesDirectory = "paas-volumes"
	// MaxOffers limits the directories that one node offers.
	MaxOffers = 32
)

// VolumeLocation places a volume's data in one of Node.Offers. At most one field is set, and it never changes. The zero
// value is Docker's own storage.
type VolumeLocation struct {
	// Disk is the offer in which paas creates a directory for the volume, and deletes it with the volume.
	Disk string `json:"disk,omitempty" doc:"An offered directory, in which paas creates the volume"`
	// Directory is an existing directory in an offer. paas never deletes or replaces its data.
	Directory string `json:"directory,omitempty" doc:"An existing directory in an offered one, whose data paas never deletes"`
}

// Path returns the field that is set, or "".
func (l VolumeLocation) Path() string { return cmp.Or(l.Directory, l.Disk) }

// Describe returns a text like "disk /mnt/big".
func (l VolumeLocation) Describe() string {
	switch {
	case l.Directory != "":
		return "directory " + l.Directory
	case l.Disk != "":
		return "disk " + l.Disk
	}
	return "the default disk"
}

// Validate reports why no node could have a volume at l.
func (l VolumeLocation) Validate() error {
	switch {
	case l.Disk != "" && l.Directory != "":
		return Invalid("volume_location", "a volume cannot have both a disk and a directory").WithoutFlag("disk")
	case l.Path() == "":
		return nil
	}
	return ValidateHostDirectory(l.Path())
}

// OfferedIn reports whether one of offers permits l.
func (l VolumeLocation) OfferedIn(offers []string) bool {
	return slices.ContainsFunc(offers, func(offer string) bool { return l.Disk == offer || WithinPath(l.Directory, offer) })
}

// hostSystemTrees give control of a host, among other ways through Docker's socket.
var hostSystemTrees = []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr",
	"/root/.ssh", "/var/run", "/var/spool/cron", "/var/lib/docker", "/var/lib/containerd", "/var/lib/paas"}

// PathsOverlap reports whether two clean paths are equal, or one contains the other. It ignores case, as SMB shares do.
func PathsOverlap(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b)
	return a == "/" || b == "/" || WithinPath(a, b) || WithinPath(b, a)
}

// ValidateHostDirectory reports why dir can be neither offered nor mounted.
func ValidateHostDirectory(dir string) error {
	refused := Invalid("volume_location", "directory %s cannot be used for volumes", Quote(dir)).WithDetails("", "paas help volumes")
	switch {
	case len(dir) > maxMountPath:
		return refused.Because("its path is longer than %d bytes", maxMountPath)
	case !path.IsAbs(dir) || path.Clean(dir) != dir:
		return refused.Because("its path must start with /, and have no '..' or trailing slash")
	case !utf8.ValidString(dir) || strings.ContainsFunc(dir, func(r rune) bool { return !unicode.IsPrint(r) || r == '\\' }):
		return refused.Because("its path has a backslash or an unprintable character")
	case slices.ContainsFunc(strings.Split(dir, "/"), func(name string) bool { return strings.EqualFold(name, VolumesDirectory) }):
		return refused.Because("%s holds the volumes of other apps", VolumesDirectory)
	}
	if i := slices.IndexFunc(hostSystemTrees, func(tree string) bool { return PathsOverlap(dir, tree) }); i >= 0 {
		return refused.Because("it overlaps the system directory %s", hostSystemTrees[i])
	}
	return nil
}

// OfferStatus is an offered directory as its node finds it. It never goes through Raft.
type OfferStatus struct {
	Path string `json:"path"`
	// Problem tells why it cannot be used now, or is "".
	Problem string `json:"problem,omitempty"`
	// FreeBytes is rounded up to 0.1% of TotalBytes, so that reports rarely change. Both are 0 if they are unknown.
	FreeBytes  int64 `json:"free_bytes,omitempty"`
	TotalBytes int64 `json:"total_bytes,omitempty"`
}

// NodeOffering returns the node for a volume at l: want if that is not "", or else the only one that offers l.
func (s *State) NodeOffering(l VolumeLocation, want NodeID) (NodeID, error) {
	if err := l.Validate(); err != nil || l.Path() == "" {
		return want, err
	}
	var found []NodeID
	var offers []string
	for n := range s.Nodes() {
		if want != "" && n.ID != want {
			continue
		}
		offers = append(offers, n.Offers...)
		if l.OfferedIn(n.Offers) {
			found = append(found, n.ID)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", Conflict("volume_location", "%d nodes offer %s", len(found), l.Path()).WithFixes(FlagFix("choose one", "node=NODE"))
	}
	refused := Conflict("volume_location", "no node offers %s", l.Path())
	if n, err := s.Node(want); err == nil {
		refused = Conflict("volume_location", "node %s does not offer %s", n.Name, l.Path())
	}
	slices.Sort(offers)
	if len(offers) > 0 {
		refused = refused.Because("the offered directories are %.300s", strings.Join(slices.Compact(offers), ", "))
	}
	return "", refused.WithFix("offer it as root on the node", "paas nodes offer DIR")
}

// DiskForCopy returns the VolumeLocation.Disk of a copy of v on a node. Unless another is asked for, it is that of v if the
// node offers it. v may be nil.
func (s *State) DiskForCopy(v *Volume, node NodeID, asked string) string {
	if asked == DefaultDisk {
		return ""
	}
	if n, err := s.Node(node); asked == "" && err == nil && v != nil && v.Location.OfferedIn(n.Offers) {
		return v.Location.Disk
	}
	return asked
}

// OverlappingVolume returns a volume whose files a volume of app at l must not share, or nil. Only the existing directories of
// one app or project may overlap. node "" means any. Disks count on all nodes, because they may be one network share.
func (s *State) OverlappingVolume(app *App, node NodeID, l VolumeLocation) *Volume {
	for v := range s.Volumes() {
		switch other := v.Location; {
		case other.Path() == "" || l.Path() == "" || other.Disk != "" && l.Disk != "":
		case other.Disk != "" || l.Disk != "":
			if PathsOverlap(cmp.Or(other.Directory, l.Directory), path.Join(cmp.Or(other.Disk, l.Disk), VolumesDirectory)) {
				return v
			}
		case v.Destroyed || node != "" && v.Node != node || v.App == app.Name || !PathsOverlap(other.Directory, l.Directory):
		default:
			if owner := s.LookupApp(v.App); owner == nil || !owner.SameProject(app) {
				return v
			}
		}
	}
	return nil
}

// NoDirectory returns an error with the message refusal if v is an existing directory.
func (v *Volume) NoDirectory(refusal string) error {
	if v.Location.Directory == "" {
		return nil
	}
	return Conflict("volume_location", "%s", refusal).
		Because("volume %s is the existing directory %s, which paas never replaces", v.Name, v.Location.Directory).
		WithFix("use a new volume, or first copy the files into one that paas manages",
			"paas volumes move %s --disk %s -a %s", v.Name, DefaultDisk, v.App)
}
