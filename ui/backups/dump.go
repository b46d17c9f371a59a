package backups

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
	"paas/ui/web"
)

// downloadDump returns the handler that sends a dump of a database as a file.
func downloadDump(s *web.Site) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		file := &attachment{w: w}
		v, err := s.Authenticate(r)
		if err == nil {
			err = cmp.Or(v.CheckForm(), v.Need("exec", v.AppName()))
		}
		if err == nil {
			err = writeDump(r.Context(), v, file)
		}
		if err != nil && file.begun {
			s.Log.Warn("the download of a dump is incomplete", "app", string(v.AppName()), "err", err)
			panic(http.ErrAbortHandler) // a truncated dump must not look complete
		}
		if err != nil {
			s.Fail(w, r, v, err)
		}
	}
}

// writeDump makes the same API call as the CLI's export, so it has the same permission check and audit event.
func writeDump(ctx context.Context, v *web.Visit, file *attachment) error {
	a, err := v.App(ctx)
	if err != nil {
		return err
	}
	if a.Service == nil {
		return cluster.Invalid("dump", "the dump was not created").Because("%s is not a database", a.Name)
	}
	recipe, err := services.Find(a.Service.Kind)
	if err != nil {
		return err
	}
	file.name = fmt.Sprintf("%s-%s.dump", a.Name, v.Now.UTC().Format("20060102T150405Z"))
	request := mesh.ExecRequest{App: a.Name, Instance: string(a.Service.Process()), Command: recipe.Command(*a.Service, services.Dump, "")}
	var stderr tail
	code, err := v.API.Exec(ctx, request, &mesh.Bytes{In: strings.NewReader(""), Out: file, Err: &stderr})
	if err == nil && (code != 0 || !file.begun) {
		output := cmp.Or(strings.Join(strings.Fields(string(stderr)), " "), "no output")
		return cluster.Conflict("dump", "the dump was not created").
			Because("the database tool exited with code %d: %s", code, format.OneLine(output)).WithHint("check the database's logs")
	}
	return err
}

// attachment begins a download at its first byte, so that an earlier failure can still be shown as a page.
type attachment struct {
	w     http.ResponseWriter
	name  string
	begun bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if !a.begun {
		a.begun = true
		a.w.Header().Set("Content-Type", "application/octet-stream")
		a.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", a.name))
	}
	return a.w.Write(p)
}

// tail keeps the last tailBytes that were written to it.
type tail []byte

const tailBytes = 500

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-tailBytes):]
	return len(p), nil
}
