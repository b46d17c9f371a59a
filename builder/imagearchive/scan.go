package imagearchive

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"path"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// MaxBytes limits the uncompressed size of an archive, and also that of all layers of an image.
	MaxBytes = 64 << 30
	// maxEntries, maxNameBytes and maxDocumentBytes bound the memory of Scan.
	maxEntries       = 20_000
	maxNameBytes     = 1024
	maxDocumentBytes = 32 << 20
)

// Section is the place of an entry's content in the uncompressed archive.
type Section struct{ Offset, Bytes int64 }

// entry is a file or a link of an archive.
type entry struct {
	Section
	document []byte // the content, if it may be JSON
	link     string // the name of another entry
}

// Refused returns the error for an archive that cannot be used.
func Refused(format string, args ...any) *cluster.Error {
	return cluster.Invalid("image_archive", "the image archive cannot be deployed").Because(format, args...).
		WithHint("create it with: docker save -o FILE IMAGE")
}

// describe rewords the error of a damaged input.
func describe(err error) error {
	_, corrupt := errors.AsType[flate.CorruptInputError](err)
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return Refused("it is truncated")
	case errors.Is(err, tar.ErrHeader):
		return Refused("it is damaged, or is neither a tar nor a gzipped tar")
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader), corrupt:
		return Refused("its compressed data is damaged")
	}
	return err
}

// Gzipped reports whether the first bytes of a file are those of gzip.
func Gzipped(start []byte) bool { return bytes.HasPrefix(start, []byte{0x1f, 0x8b}) }

// Decompress copies an archive, which may be gzipped, as a plain tar.
func Decompress(to io.Writer, from io.Reader) error {
	buffered := bufio.NewReaderSize(from, 256<<10)
	var in io.Reader = buffered
	start, err := buffered.Peek(2)
	if err == nil && Gzipped(start) {
		in, err = gzip.NewReader(buffered)
	}
	if err != nil {
		return describe(err)
	}
	n, err := io.Copy(to, io.LimitReader(in, MaxBytes+1))
	if n > MaxBytes {
		return tooLarge()
	}
	return describe(err)
}

func tooLarge() error { return Refused("it is larger than %s", format.Bytes(MaxBytes)) }

// input counts the bytes of a tar. It turns io.EOF into io.ErrUnexpectedEOF, because tar.Reader would otherwise accept an
// archive that is truncated between two entries.
type input struct {
	from   io.Reader
	offset int64
	ended  func() error // returns an error to stop reading
}

func (in *input) Read(p []byte) (int, error) {
	if err := in.ended(); err != nil {
		return 0, err
	}
	n, err := in.from.Read(p)
	if in.offset += int64(n); in.offset > MaxBytes {
		return 0, tooLarge()
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
		if n > 0 {
			err = nil
		}
	}
	return n, err
}

// Seek lets tar.Reader skip the layers of a plain file.
func (in *input) Seek(offset int64, whence int) (int64, error) {
	file, ok := in.from.(io.Seeker)
	if !ok {
		return -1, errors.ErrUnsupported
	}
	at, err := file.Seek(offset, whence)
	if err == nil {
		in.offset = at
	}
	return at, err
}

// Scan reads an archive from its start, and returns its images. It may be gzipped. Scan does not verify the layers.
func Scan(ctx context.Context, file io.ReadSeeker) (Images, error) {
	in, start := &input{from: file, ended: ctx.Err}, make([]byte, 2)
	if _, err := io.ReadFull(file, start); err != nil {
		return nil, describe(err)
	}
	_, err := file.Seek(0, io.SeekStart)
	if err == nil && Gzipped(start) {
		in.from, err = gzip.NewReader(file)
	}
	if err != nil {
		return nil, describe(err)
	}
	all, err := readEntries(in)
	if err == nil && Gzipped(start) { // its checksum follows the padding
		_, err = io.Copy(io.Discard, io.LimitReader(in.from, 1<<20))
	}
	if err != nil {
		return nil, describe(err)
	}
	return all.images()
}

// entries has the files and links of an archive by name.
type entries map[string]entry

func readEntries(in *input) (entries, error) {
	all, kept, archive := entries{}, int64(0), tar.NewReader(in)
	for count := 0; ; count++ {
		h, err := archive.Next()
		switch {
		case err == io.EOF:
			return all, nil
		case err != nil:
			return nil, err
		case count == maxEntries || len(h.Name)+len(h.Linkname) > maxNameBytes:
			return nil, Refused("it has too many files, or too long names, to be the output of docker save")
		}
		name := path.Clean(h.Name)
		switch h.Typeflag {
		case tar.TypeSymlink: // the legacy layout stores a repeated layer once
			all[name] = entry{link: path.Join(path.Dir(name), h.Linkname)}
		case tar.TypeLink:
			all[name] = entry{link: path.Clean(h.Linkname)}
		case tar.TypeReg:
			e := entry{Section: Section{in.offset, h.Size}}
			if e.document, err = readDocument(archive, h.Size); err != nil {
				return nil, err
			}
			if all[name], kept = e, kept+int64(len(e.document)); kept > maxDocumentBytes {
				return nil, Refused("its manifests are larger than %s", format.Bytes(maxDocumentBytes))
			}
		}
	}
}

// readDocument returns the content of an entry, or nil if that cannot be a manifest or a configuration.
func readDocument(content io.Reader, size int64) ([]byte, error) {
	if size == 0 || size > cluster.MaxManifestBytes {
		return nil, nil
	}
	start := make([]byte, min(size, 64))
	if _, err := io.ReadFull(content, start); err != nil {
		return nil, err
	}
	if text := bytes.TrimSpace(start); len(text) == 0 || text[0] != '{' && text[0] != '[' {
		return nil, nil
	}
	return io.ReadAll(io.MultiReader(bytes.NewReader(start), content))
}

// find returns a regular file, and follows links to it.
func (all entries) find(name string) (entry, bool) {
	for range 4 {
		e, ok := all[path.Clean(name)]
		if name = e.link; name == "" {
			return e, ok
		}
	}
	return entry{}, false
}
