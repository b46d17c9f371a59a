package builder

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// libraryDir holds the shared libraries in the base image of static sites.
const libraryDir = "/.paas-lib"

// sharedLibraries returns a tar archive of the files that binary needs to start in an empty image, or nil if it is
// statically linked. Only this program itself, built with cgo, is not; so the libraries are those of this process.
func sharedLibraries(binary string) ([]byte, error) {
	loader := dynamicLoader(binary)
	if loader == "" {
		return nil, nil
	}
	mappings, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return nil, err
	}
	files := map[string]string{loader: loader} // source by path in the image
	for line := range strings.Lines(string(mappings)) {
		start := strings.IndexByte(line, '/')
		if start < 0 || !strings.Contains(line[start:], ".so") {
			continue
		}
		file := strings.TrimSuffix(strings.TrimSpace(line[start:]), " (deleted)") // replaced by a package upgrade
		if name := soname(file); name != "" {
			files[path.Join(libraryDir, name)] = file
		}
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		data, err := os.ReadFile(files[name])
		if err != nil {
			return nil, err
		}
		if err := w.WriteHeader(&tar.Header{Name: name[1:], Mode: 0o755, Size: int64(len(data))}); err != nil {
			return nil, err
		}
		if _, err := w.Write(data); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return archive.Bytes(), err
}

// dynamicLoader returns the path of a binary's ELF interpreter, or "" if it has none.
func dynamicLoader(binary string) string {
	f, err := elf.Open(binary)
	if err != nil {
		return ""
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, _ := io.ReadAll(p.Open()) // the caller cannot read a truncated path
			return strings.TrimRight(string(name), "\x00")
		}
	}
	return ""
}

// soname returns the name by which the loader looks for a shared library, or "" if file is none.
func soname(file string) string {
	f, err := elf.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	if names, _ := f.DynString(elf.DT_SONAME); len(names) > 0 {
		return names[0]
	}
	return path.Base(file)
}
