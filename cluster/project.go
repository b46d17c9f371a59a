package cluster

// ProjectName is the name of a Compose project.
type ProjectName string

// ProcessMain is the process type of a Compose service that is not public.
const ProcessMain ProcessType = "main"

// ProjectMember makes an app a service of a Compose project.
type ProjectMember struct {
	Name    ProjectName `json:"name"`
	Service string      `json:"service"`
	// Aliases are the host names at which the project's apps reach this one, sorted. They may contain underscores.
	Aliases []string `json:"aliases,omitempty"`
}

// SameProject reports whether a and b are services of one project.
func (a *App) SameProject(b *App) bool {
	return a.Project != nil && b.Project != nil && a.Project.Name == b.Project.Name
}
