package importer

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

const (
	filesDir = "files"
	// maxFilesBytes keeps a few mounts within the limit of a release's files.
	maxFilesBytes = 512 << 10
)

var (
	// systemPathRE matches the paths of a host that hold no data of an app.
	systemPathRE = cluster.Pattern(`^/$|^/(proc|sys|dev|run|var/run|var/lib/docker|lib|usr|boot)(/|$)|^/etc(/(localtime|timezone|passwd|group|shadow))?$`)
	// kamalAssetsRE matches the directory in which Kamal merges the assets of two releases. The image has its own.
	kamalAssetsRE = cluster.Pattern(`/\.kamal/(.*/)?assets/volumes/`)
	anonymousRE   = cluster.Pattern(`^[0-9a-f]{64}$`)
	mountPathRE   = cluster.Pattern(`^(/[^/:\x00-\x1f]+)+$`)
)

func (m Mount) reportKey() string { return "mount:" + m.Source }

func (m Mount) isSystemPath() bool { return m.Type == "bind" && systemPathRE().MatchString(m.Source) }

// mountReports lists the mounts that may be configuration: single files, and read-only directories.
func (u *unit) mountReports() (all []Report) {
	for _, m := range u.Mounts {
		if m.Type == "bind" && !m.isSystemPath() && mountPathRE().MatchString(m.Destination) {
			all = append(all, Report{Key: m.reportKey(), Container: u.ID, Path: m.Destination, MaxBytes: maxFilesBytes, FileOnly: m.RW})
		}
	}
	return all
}

func (t *translation) addMounts(u *unit, s *composeService) {
	fileNames := names{}
	for _, m := range slices.SortedFunc(slices.Values(u.Mounts), func(a, b Mount) int { return cmp.Compare(a.Destination, b.Destination) }) {
		files := t.host.Reports[m.reportKey()]
		isFile := len(files) == 1 && files[0].Name == ""
		switch target := literal(m.Destination); {
		case m.Type == "tmpfs":
			s.Tmpfs = append(s.Tmpfs, target)
		case kamalAssetsRE().MatchString(m.Source):
		case m.isSystemPath(), m.Type != "bind" && m.Type != "volume", !mountPathRE().MatchString(m.Destination):
			t.note(u.name, "the mount of %.100s at %.100s is left out, because paas gives no access to the host", m.Source, m.Destination)
		case isFile && len(files[0].Content) == 0 && files[0].Mode == 0:
			t.note(u.name, "the file %.100s is too large to mount, and is not copied; move it into a volume", m.Destination)
		case isFile || len(files) > 0 && !t.isWritten(m.Source):
			local := path.Join(filesDir, u.name, fileNames.claim(path.Base(m.Destination), maxVolumeName))
			for _, f := range files {
				t.Files = append(t.Files, File{path.Join(local, f.Name), f.Mode, f.Content})
			}
			s.Volumes = append(s.Volumes, "./"+local+":"+target+":ro")
			if m.RW {
				t.note(u.name, "%.100s is a copy of the file as it is now, and changes to it are lost at a restart", m.Destination)
			}
		case m.RW:
			s.Volumes = append(s.Volumes, t.volume(u, m)+":"+target)
		default:
			s.Volumes = append(s.Volumes, t.volume(u, m)+":"+target+":ro")
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(u.HostConfig.Tmpfs)) {
		if !slices.Contains(s.Tmpfs, literal(dir)) {
			s.Tmpfs = append(s.Tmpfs, literal(dir))
		}
	}
}

// isWritten reports whether a service of the project may write to a path of the host.
func (t *translation) isWritten(source string) bool {
	return slices.ContainsFunc(t.units, func(u *unit) bool {
		return slices.ContainsFunc(u.Mounts, func(m Mount) bool { return m.RW && m.Source == source })
	})
}

// volume returns the name of the volume for a mount. Services that share a directory share the volume.
func (t *translation) volume(u *unit, m Mount) string {
	if name := t.volumes[m.Source]; name != "" {
		return name
	}
	wish := path.Base(m.Destination)
	if _, own, prefixed := strings.Cut(m.Name, u.label(composeProjectLabel)+"_"); prefixed && !anonymousRE().MatchString(m.Name) {
		wish = own
	}
	name := t.volumeNames.claim(wish, maxVolumeName)
	t.volumes[m.Source], t.file.Volumes[name] = name, struct{}{}
	t.Manifest.Volumes = append(t.Manifest.Volumes, Volume{Service: u.name, Name: cluster.VolumeName(name), Key: u.key, Path: m.Destination,
		Source: m.Source, DockerVolume: m.Name, Database: u.stores})
	return name
}
