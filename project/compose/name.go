package compose

import (
	"slices"

	"paas/api"
)

// NamesProject reports whether the user has selected the project, or the file names its existing apps. Otherwise the name of
// the file or its directory may match a project by chance.
func (r *Result) NamesProject() bool {
	if r.loader == nil || r.selected {
		return true
	}
	return slices.ContainsFunc(r.loader.Deployed.Apps, func(app api.AppInfo) bool {
		return app.Project != nil && app.Project.Name == r.Project.Name &&
			slices.ContainsFunc(r.Project.Services, func(s api.ProjectService) bool { return s.Adopt && s.App == app.Name })
	})
}
