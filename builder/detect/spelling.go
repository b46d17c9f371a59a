package detect

import (
	"bytes"
	"io/fs"
	"path"
	"slices"
	"strings"

	"paas/builder/plain"
)

// anySpelling lists the files that are accepted in any letter case, because Windows and macOS ignore case, and with the
// .txt suffix that Notepad adds. index.htm is also accepted for index.html.
var anySpelling = []string{ManifestFile, ProcFile, AppJSONFile, dockerfileName, ".dockerignore", "index.html", ".nvmrc",
	".python-version", "runtime.txt",
	"go.mod", "package.json", "requirements.txt", "pyproject.toml", "Pipfile"}

const dockerfileName = "Dockerfile"

// resolveName returns the actual name of a file in a tree. That is name, unless only another spelling of it exists.
func resolveName(fsys fs.FS, name string) string {
	dir, base := path.Split(name)
	if !slices.Contains(anySpelling, base) {
		return name
	}
	if _, err := fs.Stat(fsys, name); err == nil {
		return name
	}
	entries, err := fs.ReadDir(fsys, path.Clean(dir+"."))
	if err != nil {
		return name
	}
	for _, other := range []string{base, base + ".txt", strings.Replace(base, "index.html", "index.htm", 1)} {
		for _, e := range entries {
			if e.Type().IsRegular() && strings.EqualFold(e.Name(), other) {
				return dir + e.Name()
			}
		}
	}
	return name
}

// dockerfileSpelling returns the name of the tree's Dockerfile if it is spelled differently, and "" otherwise.
func dockerfileSpelling(fsys fs.FS) string {
	if name := resolveName(fsys, dockerfileName); name != dockerfileName {
		return name
	}
	return ""
}

// buildTool is a tool that reads a file during the build. Its flags list the encodings that it accepts in addition to
// UTF-8 with LF or CRLF line ends.
type buildTool struct {
	name   string
	mark   bool // a UTF-8 byte-order mark
	wide   bool // UTF-16 with a byte-order mark
	ends   bool // lines that end with CR alone
	legacy bool // bytes of other code pages, in text that it does not interpret
}

var buildTools = map[string]buildTool{
	"go.mod": {name: "go", legacy: true}, "package.json": {name: "npm", mark: true, ends: true, legacy: true},
	"requirements.txt": {name: "pip", mark: true, wide: true, ends: true},
	"pyproject.toml":   {name: "pip"}, "Pipfile": {name: "pipenv"}, dockerfileName: {name: "Docker", mark: true, legacy: true},
}

// read decodes the file name, whose actual name in the tree is at. It rejects files that the tool would fail on,
// because the tool's own error would not explain why.
func (p buildTool) read(name, at string, data []byte) ([]byte, error) {
	if at != name && name != dockerfileName {
		return nil, Failed(name, "%s expects %s, but the file is named %s", p.name, name, at).
			WithHint("rename it: git mv -f " + plain.Quote(at) + " " + name)
	}
	unread := func(what, do string) error {
		return FailedAt(name, 0, "%s, which %s does not support", what, p.name).WithHint(do)
	}
	wide := bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
	switch {
	case wide && p.wide:
	case wide || bytes.IndexByte(data, 0) >= 0:
		return nil, unread("the file is UTF-16 or contains NUL bytes", plain.SaveAsUTF8)
	case !p.mark && bytes.HasPrefix(data, []byte("\ufeff")):
		return nil, unread("the file starts with a byte order mark", "save the file as UTF-8 without BOM")
	case !p.ends && bytes.IndexByte(data, '\r') >= 0 && bytes.IndexByte(data, '\n') < 0:
		return nil, unread("the file has CR line endings", "save the file with LF or CRLF line endings")
	}
	text, err := plain.Text(data)
	switch {
	case err == nil:
		return []byte(text), nil
	case p.legacy || bytes.Contains(data, []byte("coding")): // Python's way to name a code page
		return bytes.ToValidUTF8(data, []byte("\ufffd")), nil
	}
	return nil, notText(name, err)
}
