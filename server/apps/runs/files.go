package runs

import (
	"context"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
)

// maxPath is Linux's limit for a path, in bytes.
const maxPath = 4096

func (s *terminalService) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	if !strings.HasPrefix(in.Path, "/") || len(in.Path) > maxPath || strings.ContainsRune(in.Path, 0) {
		return 0, cluster.Invalid("path", "nothing was copied").Because("%.60q is not an absolute path", in.Path).
			WithFix("start it with a slash", "paas cp FILE web.1:/data/")
	}
	a, calls, err := s.replica(ctx, in.App, in.Instance)
	if err != nil {
		return 0, err
	}
	in.Allocation, in.Instance = a.ID, a.Instance()
	action, what := "files.read", "files copied from"
	if in.In {
		action, what = "files.written", "files copied into"
	}
	if err := s.audit(ctx, action, what, in.App, a.Instance()); err != nil {
		return 0, err
	}
	return calls.Copy(ctx, in, t)
}
