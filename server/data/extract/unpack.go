package extract

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
)

// walSegmentBytes is the size that Postgres requires of each file of its log.
const walSegmentBytes = 16 << 20

// Unpack writes the files of a SQL database's backup into an empty directory. For Postgres, the result is a data directory with
// its WAL. For MySQL and MariaDB, it is dump.sql and the binary logs.
func Unpack(dir string, from io.Reader) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for in := bufio.NewReader(from); ; {
		start, err := in.Peek(1)
		switch {
		case errors.Is(err, io.EOF):
			return prepareRecovery(root)
		case err != nil:
		case start[0] == 0: // the padding after a tar
			_, err = in.Discard(512)
		default:
			err = unpackTar(root, tar.NewReader(in))
		}
		if err != nil {
			return err
		}
	}
}

// prepareRecovery makes Postgres replay all of the WAL when it starts, without a standby. A plain start would stop at a failover.
func prepareRecovery(root *os.Root) error {
	if _, err := root.Stat("PG_VERSION"); err != nil {
		return nil // it is another kind
	}
	timeline := "current"
	if all, _ := fs.Glob(root.FS(), "pg_wal/*.history"); len(all) > 0 { // the pattern is valid, and the result sorted
		timeline = "0x" + strings.TrimSuffix(path.Base(all[len(all)-1]), ".history")
	}
	settings, err := root.OpenFile("postgresql.auto.conf", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	// When the restore_command fails, Postgres reads pg_wal.
	_, err = fmt.Fprintf(settings, "\nrestore_command = 'exit 1'\nrecovery_target_timeline = '%s'\nhot_standby = off\n"+
		"synchronous_standby_names = ''\n", timeline)
	return errors.Join(err, settings.Close(), root.WriteFile("recovery.signal", nil, 0o600))
}

func unpackTar(root *os.Root, entries *tar.Reader) error {
	for {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		folder, rest, _ := strings.Cut(path.Clean(h.Name), "/")
		switch isPart := folder == "paas-log" || folder == "paas-dump"; {
		case h.Typeflag == tar.TypeDir && isPart:
		case h.Typeflag == tar.TypeDir:
			err = root.MkdirAll(h.Name, 0o700)
		case h.Typeflag != tar.TypeReg:
			err = errors.New("it is neither a file nor a directory")
		case isPart:
			err = writePart(root, rest, entries)
		default:
			err = writeAt(root, h.Name, 0, entries, 0)
		}
		if err != nil {
			return fmt.Errorf("write %q: %w", h.Name, err)
		}
	}
}

// writePart is like join_parts of the recipes. A part is named FILE@OFFSET.
func writePart(root *os.Root, part string, content io.Reader) error {
	name, number, _ := strings.Cut(part, "@")
	offset, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return err
	}
	switch _, err := root.Stat("PG_VERSION"); {
	case err != nil:
		return writeAt(root, name, offset, content, 0)
	case name == "end": // only a restore by paas needs it
		return nil
	case strings.HasSuffix(name, ".history"):
		return writeAt(root, "pg_wal/"+name, offset, content, 0)
	}
	return writeAt(root, "pg_wal/"+name, offset, content, walSegmentBytes)
}

// writeAt writes a part of a file, and gives that a size unless it is 0.
func writeAt(root *os.Root, name string, offset int64, content io.Reader, size int64) error {
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(io.NewOffsetWriter(file, offset), content); err == nil && size > 0 {
		err = file.Truncate(size)
	}
	return errors.Join(err, file.Close())
}
