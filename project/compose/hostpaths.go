package compose

import (
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

const (
	// systemTrees hold the state of the host or the credentials of its user, which an empty volume cannot replace.
	systemTrees = `/bin /boot /dev /etc /lib /lib64 /proc /run /sbin /sys /usr /var/run /var/log/journal /var/lib/docker
		/var/lib/containerd /var/lib/containers /var/lib/kubelet /var/lib/dbus /tmp/.X11-unix`
	systemDirectories = "/ /home /root /var /var/lib /var/log ~"
	credentialNames   = ".ssh .docker .aws .kube .gnupg"
)

func isSystemPath(name string) bool {
	return among(systemDirectories, name) ||
		slices.ContainsFunc(strings.Fields(systemTrees), func(tree string) bool { return cluster.WithinPath(name, tree) }) ||
		slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool { return among(credentialNames, part) })
}

func looksLikeFile(name string) bool {
	return among(fileExtensions+" .log .socket", path.Ext(name)) || dataFileRE().MatchString(name) || path.Base(name) == "Caddyfile"
}

func (l *loader) pathsAsVolumes(before string) cluster.Fix {
	return l.option(before, "replace the host's data directories with empty volumes", "--paths-as-volumes")
}

// orOffer returns first, and the fix that makes a directory of a host available.
func orOffer(first cluster.Fix) cluster.Fixes {
	return cluster.Fixes{first, cluster.NewFix("or offer the directory as root on its node", "paas nodes offer DIR")}
}

// offered reports whether a path of the host is mounted as an existing directory. A project that has replaced such paths
// with volumes keeps those.
func (l *loader) offered(dir string) bool {
	return !l.PathsAsVolumes && cluster.VolumeLocation{Directory: dir}.OfferedIn(l.Deployed.Offers)
}

// mountHostPath translates the mount of a path outside the project. It never reads that path, which belongs to the
// machine that the file was written for.
func (s *service) mountHostPath(key string, v types.ServiceVolumeConfig) {
	const refusal = "the path %s needs access to the host"
	switch source := path.Clean(v.Source); {
	case isSystemPath(source):
		s.refuseWithFixes(key, offer("use a named volume for data, or leave the service out", "paas apply --dry-run --skip %s", s.name), refusal, v.Source)
	case looksLikeFile(source) || looksLikeFile(v.Target):
		s.refuse(key, "copy the file into the project, and mount it by its relative path", refusal, v.Source)
	case s.offered(source):
		if m := s.mountWithOptions(key, source, v); m != nil {
			m.Location.Directory = source
		}
	case !s.anyWrites(resolve(s.root, v.Source)):
		s.refuseWithFixes(key, orOffer(cluster.NewFix("no service writes to it, so copy its files into the project, or into a named volume",
			"paas cp --help")), refusal, v.Source)
	case !s.PathsAsVolumes:
		s.refuseWithFixes(key, orOffer(s.pathsAsVolumes("use a named volume, or ")), refusal, v.Source)
	default:
		s.reviewOverlap(key, v.Source)
		if rest, inHome := strings.CutPrefix(source, "~"); inHome {
			source = "~home" + rest
		}
		s.mountWithOptions(key, source, v)
	}
}

// bindsDataDirectory reports whether the options of a named volume only place it in a data directory of the host.
func bindsDataDirectory(c types.VolumeConfig) bool {
	return slices.Contains(strings.Split(c.DriverOpts["o"], ","), "bind") && !isSystemPath(path.Clean(c.DriverOpts["device"]))
}
