package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity/release"
	"paas/internal/atomicfile"
)

// staged is a verified binary that is ready for its trial.
type staged struct{ id, version, path string }

// stagingPrefix begins the names of the staging directories next to an installed binary.
func stagingPrefix(installed string) string { return "." + filepath.Base(installed) + "-upgrade-" }

func isStagingDir(installed, name string) bool {
	return strings.HasPrefix(name, stagingPrefix(installed))
}

// PackageOwned reports whether path is in a directory that belongs to the system's package manager.
func PackageOwned(path string) bool {
	dirs := []string{"/usr/bin/", "/usr/sbin/", "/bin/", "/sbin/", "/nix/store/", "/snap/"}
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(path, dir) })
}

// stage verifies, downloads and tests the binary of an order.
func (u *Upgrader) stage(ctx context.Context, order mesh.UpgradeOrder, download Download) (staged, error) {
	installed := u.installed()
	if PackageOwned(installed) {
		return staged{}, fmt.Errorf("%s belongs to a package; upgrade that with apt or dnf, then run paas install there", installed)
	}
	manifest, err := release.Verify(u.config.Keys, order.Sums, order.Signature)
	if err != nil {
		return staged{}, err
	}
	archive, err := manifest.Linux(runtime.GOARCH)
	if err != nil {
		return staged{}, err
	}
	dir, err := os.MkdirTemp(filepath.Dir(installed), stagingPrefix(installed))
	if err != nil {
		return staged{}, fmt.Errorf("stage the binary: %w", err)
	}
	s := staged{id: order.ID, version: manifest.Version, path: filepath.Join(dir, filepath.Base(installed))}
	if err := unpack(ctx, archive, download, s.path); err != nil {
		return staged{}, err
	}
	build, err := Inspect(ctx, s.path)
	switch {
	case err != nil:
		return staged{}, err
	case build.Version != s.version:
		return staged{}, fmt.Errorf("the binary of release %s reports version %.70q", s.version, build.Version)
	case build.FeatureLevel < order.FeatureLevel:
		return staged{}, fmt.Errorf("%s is too old to read this cluster's state", s.version)
	}
	return s, nil
}

// unpack writes the binary of an archive to path. It reads none of the archive before its checksum is verified.
func unpack(ctx context.Context, archive release.Archive, download Download, path string) error {
	body, err := download(ctx, archive.SHA256)
	if err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "download", "cannot download %s", archive.Name).Because("%v", err)
	}
	defer body.Close()
	saved, err := os.Create(path + ".tar.gz")
	if err != nil {
		return fmt.Errorf("stage the binary: %w", err)
	}
	defer os.Remove(saved.Name())
	defer saved.Close()
	if err := archive.Copy(saved, body); errors.Is(err, io.ErrUnexpectedEOF) {
		return cluster.Errorf(cluster.KindUnavailable, "download", "the download of %s was interrupted", archive.Name)
	} else if err != nil {
		return err
	}
	binary, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o700)
	if err != nil {
		return fmt.Errorf("stage the binary: %w", err)
	}
	err = release.ExtractBinary(binary, io.NewSectionReader(saved, 0, release.MaxArchiveBytes))
	return errors.Join(err, binary.Chmod(0o755), binary.Sync(), binary.Close(), atomicfile.SyncDir(filepath.Dir(path)))
}

// Build describes a paas binary.
type Build struct {
	Version      string `json:"version"`
	FeatureLevel int    `json:"feature_level"` // 0 in versions without rolling upgrades
}

// Inspect runs the binary at path to learn its version.
func Inspect(ctx context.Context, path string) (b Build, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, "version", "--json")
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &b)
	}
	if err != nil {
		return b, fmt.Errorf("the new binary does not run on this host: %w", err)
	}
	return b, nil
}
