package importer

import (
	"encoding/json"
	"path"
	"path/filepath"
	"slices"

	"paas/cluster"
)

const manifestFormat = 1

// Manifest tells "paas import data" where the data of a project is.
type Manifest struct {
	Format   int    `json:"format"`
	Platform string `json:"platform"`
	// Destination is that of the Host.
	Destination string     `json:"destination,omitempty"`
	Archives    []Archive  `json:"archives,omitempty"`
	Databases   []Database `json:"databases,omitempty"`
	Volumes     []Volume   `json:"volumes,omitempty"`
	Workers     []Worker   `json:"workers,omitempty"`
}

// Archive is an image that is copied from the old host. Key, here and below, is the argument of Host.Current.
type Archive struct {
	Service string `json:"service"`
	Key     string `json:"key"`
	// File is the path of the archive in the project's directory, and Image the ID of the image that was translated.
	File  string `json:"file"`
	Image string `json:"image"`
}

// Database is a server whose data becomes that of a managed database.
type Database struct {
	Service string `json:"service"`
	Kind    string `json:"kind"`
	// Either Key names its container, or URL its address and login.
	Key string `json:"key,omitempty"`
	URL string `json:"url,omitempty"`
	// Main is the database in the server that becomes services.MainDatabase.
	Main string `json:"main,omitempty"`
	// User and Password are for a server whose container has no login in its variables.
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
}

// Volume is a directory of a container whose files are copied to a volume.
type Volume struct {
	Service string             `json:"service"`
	Name    cluster.VolumeName `json:"name"`
	Key     string             `json:"key"`
	Path    string             `json:"path"`
	// Source is the directory on the host, for when the platform has removed the container to stop it. DockerVolume is
	// the name of its volume, or "" for a bind mount.
	Source       string `json:"source"`
	DockerVolume string `json:"docker_volume,omitempty"`
	// Database is set for the files of a database server, which are consistent only after it has stopped.
	Database bool `json:"database,omitempty"`
}

// Worker is a service, or a process type of one, that has no replicas until the switch.
type Worker struct {
	Service  string `json:"service"`
	Process  string `json:"process,omitempty"`
	Replicas int    `json:"replicas"`
}

// NeedsEngine reports whether anything is copied from a container.
func (m *Manifest) NeedsEngine() bool {
	return len(m.Archives)+len(m.Volumes) > 0 || slices.ContainsFunc(m.Databases, func(d Database) bool { return d.Key != "" })
}

// ParseManifest reads the file SourcesFile.
func ParseManifest(data []byte) (*Manifest, error) {
	var m Manifest
	refused := cluster.Invalid("import", "cannot read %s", SourcesFile).WithFix("write it again, into a new directory", "paas import --help")
	if json.Unmarshal(data, &m) != nil { // the error may quote a password
		return nil, refused.Because("it is not the JSON that an import writes")
	}
	switch {
	case m.Format != manifestFormat:
		return nil, refused.Because("it has format %d, and this version of paas reads format %d", m.Format, manifestFormat)
	case slices.ContainsFunc(m.Archives, func(a Archive) bool { return !filepath.IsLocal(a.File) || path.Dir(a.File) != imagesDir }):
		return nil, refused.Because("it has an image outside the directory %s", imagesDir)
	case slices.ContainsFunc(m.Volumes, func(v Volume) bool { return !path.IsAbs(v.Path) || v.Name.Validate() != nil }):
		return nil, refused.Because("it has a volume with an invalid name or path")
	}
	return &m, nil
}
