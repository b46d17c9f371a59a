package snapshot

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// Extract fills an empty directory from the output of Write. The data is on disk when it returns.
func Extract(dir string, from io.Reader) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return errors.New("the volume is not empty")
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	folders := map[string]time.Time{} // their times change while they are filled
	for entries := tar.NewReader(from); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if delete(folders, h.Name); h.Typeflag == tar.TypeDir {
			folders[h.Name] = h.ModTime
		}
		if err := extract(root, h, entries); err != nil {
			return fmt.Errorf("write %q: %w", h.Name, err)
		}
	}
	for name, at := range folders {
		_ = root.Chtimes(name, at, at) // it may have been removed with its parent
	}
	if _, err := io.Copy(io.Discard, from); err != nil { // only the input's end shows that its sender succeeded
		return err
	}
	return syncAll(root)
}

func extract(root *os.Root, h *tar.Header, content io.Reader) (err error) {
	if old, err := root.Lstat(h.Name); err == nil && (!old.IsDir() || h.Typeflag != tar.TypeDir) {
		if err := root.RemoveAll(h.Name); err != nil {
			return err
		}
	}
	switch {
	case h.PAXRecords[removedRecord] != "":
		return nil
	case h.Typeflag == tar.TypeLink:
		return root.Link(h.Linkname, h.Name)
	case h.Typeflag == tar.TypeSymlink:
		return errors.Join(root.Symlink(h.Linkname, h.Name), root.Lchown(h.Name, h.Uid, h.Gid))
	case h.Typeflag == tar.TypeDir:
		err = root.MkdirAll(h.Name, 0o700)
	default:
		var file *os.File
		if file, err = root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
			_, err = io.Copy(file, content)
			err = errors.Join(err, file.Close())
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(root.Lchown(h.Name, h.Uid, h.Gid), root.Chmod(h.Name, h.FileInfo().Mode()),
		root.Chtimes(h.Name, h.ModTime, h.ModTime))
}
