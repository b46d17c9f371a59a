package server

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/services"
)

// stubPrograms plays what runs in the containers of all nodes: the logins of databases, the transaction log of Postgres,
// and the command "migrate". A nil value plays nothing.
type stubPrograms struct {
	mu sync.Mutex
	// logins has the lines "USER PASSWORD" that the database in a volume accepts.
	logins map[cluster.VolumeID]string
	// log has a line "MILLISECONDS CONTENT" for each write to a volume.
	log map[cluster.VolumeID][]string
	// failing lets all migrations fail, and failed is set when one has. migrated has those that succeeded.
	failing, failed bool
	migrated        []mesh.Assignment
	// volumes has the paths that an image declares with VOLUME.
	volumes map[string][]string
}

// logLead is how far the pieces of a backup can be dated ahead. They need different times, and take no fake time.
const logLead = 20 * time.Millisecond

func newStubPrograms() *stubPrograms {
	return &stubPrograms{logins: map[cluster.VolumeID]string{}, log: map[cluster.VolumeID][]string{}, volumes: map[string][]string{}}
}

func (p *stubPrograms) with(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// migrate returns the command of stubAgent that has the result of a migration. It returns any other command unchanged.
func (p *stubPrograms) migrate(command []string, a *mesh.Assignment) []string {
	if p == nil || len(command) == 0 || command[len(command)-1] != "migrate" {
		return command
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failing {
		p.failed = true
		return []string{"exit", "1"}
	}
	p.migrated = append(p.migrated, *a)
	return []string{"exit", "0"}
}

// parseScript is the inverse of services.Recipe.Command.
func parseScript(command []string) (kind string, script services.Script, args []string) {
	if len(command) < 4 {
		return "", "", nil
	}
	call := command[2][strings.LastIndex(command[2], "\n")+1:]
	return command[3], services.Script(strings.TrimSuffix(call, ` "$@"`)), command[4:]
}

// script plays a script of the database in a volume, or reports false.
func (p *stubPrograms) script(ctx context.Context, command []string, t mesh.Terminal, disk *stubDisk, volume cluster.VolumeID) bool {
	kind, script, args := parseScript(command)
	var output, result string
	switch {
	case p == nil:
		return false
	case script == services.Logins:
		if lines, err := io.ReadAll(mesh.Input(ctx, t)); err == nil {
			p.with(func() { p.logins[volume] = string(lines) })
		}
	case script == services.WatchLocks:
		_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte("held 0\n")})
		_, _ = io.Copy(io.Discard, mesh.Input(ctx, t))
	case kind == "postgres" && script == services.Backup:
		output, result = fmt.Sprintln(0, cmp.Or(disk.read(volume), "empty")), fmt.Sprint(time.Now().UnixMilli())
	case kind == "postgres" && script == services.Log:
		cursor, _ := strconv.Atoi(args[0]) // the first call has none
		p.with(func() {
			if log := p.log[volume]; cursor < len(log) || args[1] == "now" {
				output, result = strings.Join(log[min(cursor, len(log)):], "")+"\n", fmt.Sprint(time.Now().UnixMilli(), len(log))
			}
		})
	default:
		return false
	}
	if result != "" {
		_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(output)})
		_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: []byte(services.ResultMark + result + "\n")})
	}
	return true
}

// replayLog replaces the backup and the log that a restore of Postgres has put into a volume with the data of its moment.
func (p *stubPrograms) replayLog(command []string, disk *stubDisk, volume cluster.VolumeID) {
	kind, _, args := parseScript(command)
	if p == nil || kind != "postgres" {
		return
	}
	moment, _ := strconv.ParseInt(args[0], 10, 64)
	for line := range strings.SplitSeq(disk.read(volume), "\n") {
		stamp, content, _ := strings.Cut(line, " ")
		if at, err := strconv.ParseInt(stamp, 10, 64); err == nil && at <= moment {
			disk.write(volume, content)
		}
	}
}

func (p *stubPrograms) loginsOf(volume cluster.VolumeID) (lines []string) {
	p.with(func() { lines = strings.FieldsFunc(p.logins[volume], func(r rune) bool { return r == '\n' }) })
	return lines
}

// modelImages gives each pulled image its own digest, and its volumes.
type modelImages struct {
	*stubImages
	programs *stubPrograms
}

func (s modelImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	out, err := s.stubImages.Build(ctx, r)
	if name, _, _ := strings.Cut(r.Image, "@"); err == nil && name != "" {
		if _, _, versioned := stubPull(r.Image); !versioned {
			out.Image.Digest = stubDigest(name, 0)
		}
		s.programs.with(func() { out.Volumes = s.programs.volumes[name] })
	}
	return out, err
}
