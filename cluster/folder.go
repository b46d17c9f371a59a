package cluster

import (
	"path"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxFolderBytes limits a folder's path. It allows twenty levels of long names.
const maxFolderBytes = 500

// ParseFolder returns the clean form of a folder within a source tree: "apps/api" for "./apps/api/", and "" for the
// root. It returns an Error of KindInvalid for a path that is absolute or leaves the tree.
func ParseFolder(text string) (string, error) {
	wrong := func(why string) (string, error) {
		return "", Invalid("folder", "folder %s cannot hold the app", quote(text)).Because("%s", why).
			WithHint("name it from the root of the source tree, such as apps/api")
	}
	switch {
	case path.IsAbs(text):
		return wrong("it is an absolute path")
	case len(text) > maxFolderBytes:
		return wrong("its name is too long")
	case !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == '\\' || r == utf8.RuneError }):
		return wrong("its name holds characters that are not printable, or a backslash")
	}
	for part := range strings.SplitSeq(text, "/") {
		if part == ".." {
			return wrong("it leads out of a folder with ..")
		}
	}
	if text = path.Clean(text); text == "." {
		return "", nil
	}
	return text, nil
}
