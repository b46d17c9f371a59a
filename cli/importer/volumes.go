package importer

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/project/importer"
)

// maxVolumeFiles limits the memory for the hashes of a volume to about 2 GiB.
const maxVolumeFiles = 10_000_000

// listing has the hash of each file's content, or of the target of a link, by name.
type listing struct {
	hashes map[string][sha256.Size]byte
	bytes  int64
	// skipped counts devices and named pipes.
	skipped int
}

func (m *mover) copyVolume(ctx context.Context, v importer.Volume, p *api.ProjectInfo) error {
	source, err := m.mountOf(ctx, v)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(p.Volumes, func(x cluster.Volume) bool { return x.Name == v.Name && x.Attached() })
	if i < 0 {
		return cluster.Conflict("import", "volume %s was removed from the project meanwhile", v.Name).WithHint("run this command again")
	}
	app, sent, changed := p.Volumes[i].App, listing{}, false
	counter := m.count(v.Service, "Copying volume "+string(v.Name))
	err = pipe(ctx, func(ctx context.Context, w io.Writer) error {
		out := tar.NewWriter(io.MultiWriter(w, counter))
		err := pipe(ctx, func(ctx context.Context, w io.Writer) (err error) {
			changed, err = m.engine.readMount(ctx, source, w)
			return err
		}, func(in io.Reader) error { return sent.read(tar.NewReader(in), out, source.rename) })
		if err != nil {
			return m.engine.explain(err, "cannot read volume "+string(v.Name), "run this command again")
		}
		return out.Close() // only a complete archive gets its end
	}, func(in io.Reader) error { return m.Client.ImportVolume(ctx, app, v.Name, in, m.warnings(v.Service)) })
	if err != nil {
		return err
	}
	if c := m.host.Current(v.Key); v.Database && c != nil && c.State.Running {
		changed = true
		m.progress(v.Service, "warning: the files of a running database may be outdated or damaged; before the last copy, run: docker stop %.12s", c.ID)
	}
	if sent.skipped > 0 {
		m.progress(v.Service, "warning: skipped %d devices or named pipes", sent.skipped)
	}
	m.progress(v.Service, "Comparing the hashes of %s", format.Count(len(sent.hashes), "file"))
	if err := m.compareVolume(ctx, app, v.Name, sent); err != nil {
		return err
	}
	m.result.Copies = append(m.result.Copies, copyResult{v.Service, "volume " + string(v.Name),
		fmt.Sprintf("%s, %s", format.Count(len(sent.hashes), "file"), format.Bytes(sent.bytes)), changed})
	return nil
}

// warnings returns a function that prints the warnings of an operation, and its result, which names the old data.
func (m *mover) warnings(service string) func(api.Progress) {
	return func(p api.Progress) {
		if p.Kind == api.ProgressWarning {
			m.progress(service, "warning: %s", p.Text)
		} else if p.Kind == api.ProgressDone && p.Text != "" {
			m.progress(service, "%s", p.Text)
		}
	}
}

// read lists an archive, and copies it to out with the names that rename gives. Hard links have the hash of their file.
func (l *listing) read(in *tar.Reader, out *tar.Writer, rename func(string) (string, bool)) error {
	for l.hashes = map[string][sha256.Size]byte{}; len(l.hashes) < maxVolumeFiles; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		name, wanted := rename(h.Name)
		if !slices.Contains([]byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink, tar.TypeLink}, h.Typeflag) && wanted {
			l.skipped++
			continue
		} else if !wanted {
			continue
		}
		h.Name, h.Format = name, tar.FormatPAX
		if h.Typeflag == tar.TypeLink {
			h.Linkname, _ = rename(h.Linkname)
		}
		if err := out.WriteHeader(h); err != nil {
			return err
		}
		hash := sha256.New()
		n, err := io.Copy(io.MultiWriter(out, hash), in)
		l.bytes += n
		if err != nil {
			return err
		}
		switch h.Typeflag {
		case tar.TypeReg:
			l.hashes[name] = [sha256.Size]byte(hash.Sum(nil))
		case tar.TypeLink:
			l.hashes[name] = l.hashes[h.Linkname]
		case tar.TypeSymlink:
			l.hashes[name] = sha256.Sum256([]byte("link to " + h.Linkname))
		}
	}
	return fmt.Errorf("it has more than %d files", maxVolumeFiles)
}

// compareVolume reads a volume back, and compares it with what was sent.
func (m *mover) compareVolume(ctx context.Context, app cluster.AppName, name cluster.VolumeName, sent listing) error {
	archive, err := m.Client.ExportVolume(ctx, app, name)
	if err != nil {
		return err
	}
	defer archive.Close()
	var stored listing
	if err := stored.read(tar.NewReader(archive), tar.NewWriter(io.Discard), func(s string) (string, bool) { return path.Clean(s), true }); err != nil {
		return err
	}
	if different := differences(sent.hashes, stored.hashes); len(different) > 0 {
		return mismatch("volume "+string(name), different)
	}
	return nil
}

// differences returns the sorted keys that are not the same in a and b.
func differences[V comparable](a, b map[string]V) (keys []string) {
	for _, both := range [][2]map[string]V{{a, b}, {b, a}} {
		for key, value := range both[0] {
			if other, ok := both[1][key]; !ok || other != value {
				keys = append(keys, key)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(keys)))
}

func mismatch(subject string, different []string) error {
	return cluster.Conflict("import_differs", "the copy of %s differs from its source", subject).
		Because("%d are not the same: %s", len(different), format.Excerpt(strings.Join(different, ", "), 300)).
		WithHint("do not switch; check that nothing writes to it on either platform, and run this command again")
}
