package detect

import (
	"io/fs"
	"slices"

	"paas/cluster"
)

// ComposeFiles returns the names that Docker Compose looks for, in its order.
func ComposeFiles() []string {
	return []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}
}

// composeError returns an error that leads to paas apply, or nil if the tree has no Compose file.
func composeError(fsys fs.FS) error {
	names := ComposeFiles()
	i := slices.IndexFunc(names, func(name string) bool { return Exists(fsys, name) })
	if i < 0 {
		return nil
	}
	return Failed("compose", "cannot deploy %s as one app", names[i]).Because("each Compose service is a separate app in paas").
		WithFixes(cluster.Fix{Text: "push it to a project instead: git remote remove paas && paas projects create NAME"},
			cluster.NewFix("or, in the file's directory, see what it would create", "paas apply --dry-run"),
			cluster.NewFix("then deploy all services", "paas apply"))
}
