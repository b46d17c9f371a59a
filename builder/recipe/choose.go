package recipe

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paas/builder/detect"
	"paas/cluster"
)

// Choose detects the kind of app in a tree. If several kinds match, it prefers the language of the web command, and
// then the first kind that has a program. The warning explains how to choose another kind; it is "" if there is no
// other. It also names a setting that the kind does not use.
func Choose(fsys fs.FS, s detect.Settings, app cluster.AppName) (found detect.Detection, warning string, err error) {
	if found, err = s.Detect(fsys); err != nil {
		return found, "", err
	}
	kinds := append([]detect.Detection{found}, s.Alternatives(fsys, found)...)
	if !found.Method.Generated() && len(s.Manifest.Build.Packages) > 0 {
		return found, fmt.Sprintf("paas.toml: packages has no effect with method %q, only in a generated Dockerfile", found.Method), nil
	}
	if len(kinds) == 1 {
		return found, "", nil
	}
	hasProgram := func(s detect.Settings) func(detect.Detection) bool {
		return func(d detect.Detection) bool {
			_, err := For(fsys, s, app, d.Method)
			e, refused := errors.AsType[*cluster.Error](err)
			return !refused || e.Code != string(d.Method) // other codes name a file that the author has to fix
		}
	}
	i := slices.IndexFunc(kinds, func(d detect.Detection) bool { return d.Method == s.WebLanguage() })
	if i < 0 && s.DefinesWeb() && kinds[1].Method == detect.MethodGo {
		// A Go program may have any name, and with a command every kind seems to have a program.
		i = slices.IndexFunc(kinds[:2], hasProgram(detect.Settings{Manifest: &detect.Manifest{}}))
	}
	if i < 0 {
		i = max(0, slices.IndexFunc(kinds, hasProgram(s)))
	}
	found = kinds[i]
	other := slices.Delete(kinds, i, i+1)[0]
	if other.Method == detect.MethodStatic {
		return found, "", nil
	}
	return found, fmt.Sprintf("found both %s and %s; using %[1]s. To choose, set method = %[3]q or %q under [build] in paas.toml",
		found.Reason, other.Reason, found.Method, other.Method), nil
}
