package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

const (
	// clockFiles are host files that only set the time zone.
	clockFiles = "/etc/localtime /etc/timezone /usr/share/zoneinfo"
	// randomDevices are equivalent since Linux 5.6. Older files mount one over the other.
	randomDevices = "/dev/random /dev/urandom"
	// fileExtensions mark a missing mount as a forgotten file, rather than a directory for data.
	fileExtensions = ".cfg .cnf .conf .crt .env .ini .js .json .key .pem .php .properties .py .sh .sql .toml .txt .xml .yaml .yml"
)

// readMounts translates volumes, tmpfs, configs and secrets.
func (s *service) readMounts() {
	var development []string
	for _, v := range slices.SortedStableFunc(slices.Values(s.Volumes), func(a, b types.ServiceVolumeConfig) int { return cmp.Compare(a.Target, b.Target) }) {
		key := "volumes:" + strings.TrimSuffix(v.Target, "/")
		v.Target = path.Clean(v.Target)
		switch {
		case cluster.References(v.Source+v.Target) != nil: // reviewKeys has refused it
		case v.Type == types.VolumeTypeTmpfs:
			s.mountTmpfs(key, v.Target, int64(cmp.Or(v.Tmpfs, &types.ServiceVolumeTmpfs{}).Size))
		case v.Type == types.VolumeTypeBind && s.isSource(v.Source):
			development = append(development, v.Target)
			s.note(key, "", "the mount of %s is ignored, because the image is built from it", v.Source)
		case v.Type == types.VolumeTypeBind:
			s.mountPath(key, v)
		case v.Type != types.VolumeTypeVolume:
			s.refuse(key, "mount a named volume", "a mount of type %.20s is not supported", v.Type)
		case v.Volume != nil && v.Volume.Subpath != "":
			s.refuse(key, "mount the whole volume", "subpath is not supported")
		case v.Source == "" && slices.ContainsFunc(development, func(dir string) bool { return cluster.WithinPath(v.Target, dir) }):
			// It only shields a directory of the image from the ignored mount around it.
		default:
			if m := s.mountWithOptions(key, cmp.Or(v.Source, s.name+v.Target), v); m != nil {
				m.Anonymous = v.Source == ""
			}
		}
	}
	if s.out.Declaration == nil {
		return
	}
	for _, entry := range s.Tmpfs {
		target, options, _ := strings.Cut(entry, ":")
		_, size, _ := strings.Cut(options, "size=")
		size, _, _ = strings.Cut(size, ",")
		bytes, _ := cluster.ParseBytes(size) // 0 if there is none
		s.mountTmpfs("tmpfs:"+target, path.Clean(target), bytes)
	}
	for _, c := range s.ServiceConfig.Configs {
		object, declared := s.model.Configs[c.Source]
		s.mountObject("configs", types.FileReferenceConfig(c), types.FileObjectConfig(object), declared)
	}
	for _, c := range s.Secrets {
		object, declared := s.model.Secrets[c.Source]
		s.mountObject("secrets", types.FileReferenceConfig(c), types.FileObjectConfig(object), declared)
	}
	s.reviewFilesInVolumes()
}

// reviewFilesInVolumes reports the files that are written into a volume, where Docker would only cover them.
func (s *service) reviewFilesInVolumes() {
	reported := map[string]bool{}
	for _, f := range s.out.Files {
		var in api.ServiceMount
		for _, m := range s.out.Mounts {
			if cluster.WithinPath(f.Path, m.Path) && len(m.Path) > len(in.Path) {
				in = m
			}
		}
		i := slices.IndexFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return path.Clean(v.Target) == in.Path })
		if i < 0 || reported[in.Path] || f.Seed || s.Volumes[i].Extensions[seededKey] == true { // an export has its seeds as configs
			continue
		}
		switch key := "volumes:" + in.Path; {
		case in.Location.Directory != "":
			s.refuse(key, "mount the file at another path, or copy it into that directory",
				"%s would overwrite a file in the node's %s", f.Path, in.Location.Describe())
		case s.process.Container.MountsReadOnly(in.Path):
			s.refuse(key, "mount the file at another path, or in a service that writes to the volume",
				"%s cannot be written into the read-only volume %s", f.Path, in.Volume)
		case !s.process.Container.Seeds(in.Path):
			s.note(key, "", "%s overwrites that file in volume %s at each start, and all users of the volume can read it", f.Path, in.Volume)
		case s.sharesDirectory(s.Volumes[i].Source):
			s.refuse(key, "mount the file at another path, or add :ro to the directory in all services",
				"%s would be written into volume %s, where other services could read it", f.Path, in.Volume)
		default:
			s.note(key, "", "%s is written into volume %s, and stays there and in its backups", f.Path, in.Volume)
		}
		reported[in.Path] = true
	}
}

// seededKey marks the mount of a named volume as one of cluster.Container.SeededMounts. Exports use it.
const seededKey = "x-seeded"

// mountWithOptions mounts a volume as v describes. It returns nil if the mount is refused.
func (s *service) mountWithOptions(key, source string, v types.ServiceVolumeConfig) *api.ServiceMount {
	n, c := len(s.out.Mounts), s.process.Container
	if c == nil && v.ReadOnly {
		s.refuse(key, "use code: keep, or remove :ro", "pushed code cannot have a read-only volume")
		return nil
	}
	s.mountVolume(key, source, v.Target, "")
	if len(s.out.Mounts) == n {
		return nil
	}
	if v.ReadOnly {
		c.ReadOnlyMounts = append(c.ReadOnlyMounts, v.Target)
	}
	if c != nil && v.Extensions[seededKey] == true {
		c.SeededMounts = append(c.SeededMounts, v.Target)
	}
	return &s.out.Mounts[n]
}

// isSource reports whether a mounted path is the service's build context, or contains it.
func (s *service) isSource(source string) bool {
	upload, builds := s.Contexts[s.name]
	rel, err := filepath.Rel(resolve(s.root, source), upload.Dir)
	return builds && err == nil && filepath.IsLocal(rel) && s.inProject(source)
}

// inProject reports whether a path belongs to the project rather than to the host.
func (s *service) inProject(source string) bool {
	rel, err := filepath.Rel(s.root, source)
	rooted := filepath.IsAbs(source) || strings.HasPrefix(source, "/") || strings.HasPrefix(source, "~")
	return !rooted || err == nil && filepath.IsLocal(rel)
}

func (s *service) mountTmpfs(key, target string, bytes int64) {
	if s.out.Declaration == nil {
		s.refuse(key, "remove it", "pushed code cannot have a tmpfs")
	} else if target == "/dev/shm" {
		s.process.Container.ShmBytes = cmp.Or(bytes, s.process.Container.ShmBytes)
	} else if s.accept(key, cluster.ValidateTmpfsPath(target)) {
		s.process.Container.Tmpfs = append(s.process.Container.Tmpfs, cluster.Tmpfs{Path: target, SizeBytes: bytes})
	}
}

// mountVolume mounts a volume of the project. source is its name in the file, or a local path.
func (s *service) mountVolume(key, source, target string, t cluster.ProcessType) {
	config := s.model.Volumes[source]
	var pinned struct {
		Service string             `json:"service"`
		Name    cluster.VolumeName `json:"name"`
		Disk    string             `json:"disk"`
	}
	if !s.accept(key, cmp.Or(decode(config.Extensions["x-paas"], &pinned), cluster.ValidateMountPath(target))) {
		return
	}
	source = cmp.Or(config.Name, source)
	name := cmp.Or(pinned.Name, cluster.VolumeName(cluster.Slug(source)))
	at := cluster.VolumeLocation{Disk: pinned.Disk}
	if device := path.Clean(config.DriverOpts["device"]); bindsDataDirectory(config) && s.offered(device) {
		at.Directory = device
	}
	switch other, taken := s.volumes[name]; {
	case !s.accept(key, at.Validate()):
		return
	case at.Directory != "" && slices.Contains(strings.Split(config.DriverOpts["o"], ","), "ro"):
		s.refuse(key, "remove ro from driver_opts, and add :ro to each mount", "volume %s would be writable", source)
		return
	case bindsDataDirectory(config) && !s.PathsAsVolumes && at.Directory == "":
		s.refuseWithFixes(key, orOffer(s.pathsAsVolumes("remove driver_opts from the volume, or ")), "volume %s needs access to the host", source)
		return
	case len(config.DriverOpts) > 0 && !bindsDataDirectory(config) || config.Driver != "" && config.Driver != "local":
		s.refuse(key, "remove driver and driver_opts from the volume", "volume %s needs access to the host", source)
		return
	case pinned.Service != "":
	case taken && other != source:
		s.refuse(key, "rename one of the two", "%s and %s would both be volume %s", other, source, name)
	case !taken && bool(config.External) && !s.PathsAsVolumes:
		s.differsWithFixes(key, cluster.Fixes{s.pathsAsVolumes("remove external and copy the data with paas cp, or ")},
			"volume %s is external, but paas creates its own", source)
	}
	if pinned.Service == "" {
		s.volumes[name] = source
	}
	s.out.Mounts = append(s.out.Mounts, api.ServiceMount{Volume: name, Path: target, Process: t, Owner: pinned.Service, Location: at})
}

// mountPath translates the mount of a local path. A file or a read-only directory becomes files of the release, and a
// writable directory a volume.
func (s *service) mountPath(key string, v types.ServiceVolumeConfig) {
	local := resolve(s.root, v.Source)
	if content, inline := v.Extensions["x-content"].(string); inline {
		mode, _ := strconv.ParseUint(fmt.Sprint(v.Extensions["x-mode"]), 8, 32) // 0 if there is none
		s.addFile(key, api.ServiceFile{Path: v.Target, Content: []byte(content), Mode: uint32(mode)})
		return
	}
	switch {
	case among(clockFiles, path.Clean(v.Source)):
		if s.out.Env["TZ"] == "" {
			s.note(key, "set the variable TZ", "the host's time zone is ignored")
		}
		return
	case among(randomDevices, v.Source) && among(randomDevices, v.Target):
		s.note(key, "", "the mount of %s is ignored, because each container has that device", v.Source)
		return
	case strings.HasSuffix(v.Source, ".sock"):
		s.refuseWithFixes(key, offer("leave the service out", "paas apply --dry-run --skip %s", s.name), "the socket %s needs access to the host", v.Source)
		return
	case !s.inProject(v.Source):
		s.mountHostPath(key, v)
		return
	}
	files, err := s.localFiles(local)
	reason, undelivered := errors.AsType[undeliverable](err)
	s.reviewOverlap(key, v.Source)
	if err == nil && len(files) > 0 {
		s.listFile(s.name, local, v.Target)
	}
	single := len(files) == 1 && files[0].Path == "."
	switch copied := single || v.ReadOnly && !s.anyWrites(local); {
	case undelivered && copied:
		s.refuseWithFixes(key, cluster.Fixes{cluster.Details("copy it into the image with a Dockerfile, or into a named volume", "paas help cp")},
			"%s cannot be delivered, because %s", v.Source, reason)
	case err != nil && !undelivered:
		s.accept(key, err)
	case len(files) == 0 && among(fileExtensions, path.Ext(v.Target)) && v.Extensions["x-is_directory"] == nil:
		s.refuse(key, "create it, or remove the mount", "file %s not found", v.Source)
	case copied && slices.ContainsFunc(files, hasContent):
		s.copyFiles(key, v, files)
	default:
		s.mountDirectory(key, v, files, reason)
	}
}

// addFile adds a file that every user of the container can read, because its owner there is not the local one.
func (s *service) addFile(key string, f api.ServiceFile) {
	executable := f.Mode&0o100 != 0 || strings.HasPrefix(string(f.Content), "#!")
	f.Mode = 0o644
	if executable {
		f.Mode = 0o755
	}
	s.putFile(key, f)
}

// putFile adds a file. It replaces one that an enclosing mount has at its path.
func (s *service) putFile(key string, f api.ServiceFile) {
	if !s.budget.expand(len(f.Content)) {
		return
	}
	if s.out.Declaration == nil {
		s.refuse(key, "add the file to the app's source", "pushed code cannot have mounted files")
	} else if s.accept(key, cluster.ValidateFilePath(f.Path)) {
		s.out.Files = append(slices.DeleteFunc(s.out.Files, func(o api.ServiceFile) bool { return o.Path == f.Path }), f)
	}
}

// mountObject translates an entry of configs or secrets.
func (s *service) mountObject(section string, ref types.FileReferenceConfig, object types.FileObjectConfig, declared bool) {
	key := section + ":" + ref.Source
	f := api.ServiceFile{Path: cmp.Or(ref.Target, ref.Source), Mode: uint32(*cmp.Or(ref.Mode, new(types.FileMode(0o444)))), Content: []byte(object.Content)}
	if !path.IsAbs(f.Path) {
		f.Path = path.Join(map[string]string{"configs": "/", "secrets": "/run/secrets"}[section], f.Path)
	}
	uid, errUID := strconv.Atoi(cmp.Or(ref.UID, "0"))
	gid, errGID := strconv.Atoi(cmp.Or(ref.GID, "0"))
	f.UID, f.GID, f.Path = uid, gid, path.Clean(f.Path)
	switch {
	case !declared || bool(object.External):
		s.refuse(key, "define it with file, environment or content", "%s is not defined in the file", ref.Source)
		return
	case errUID != nil || errGID != nil:
		s.refuse(key, "", "uid and gid must be numbers")
	case object.Environment != "":
		value, ok := s.lookup(object.Environment)
		if !ok {
			value, _ = s.lookup(unsetPrefix + object.Environment)
		}
		f.Content = []byte(value)
	case object.File != "":
		s.listFile(s.name, resolve(s.root, object.File), f.Path)
		content, whole, err := s.readFile(resolve(s.root, object.File), cluster.MaxFileBytes)
		f.Content = content
		if errors.Is(err, fs.ErrNotExist) {
			s.refuse(key, "", "file %s not found", object.File)
		} else if s.accept(key, err) && !whole {
			s.refuse(key, "", "%s is larger than %d MiB", object.File, cluster.MaxFileBytes>>20)
		}
	}
	s.putFile(key, f)
}
