//go:build linux

package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"paas/cli/auth"
	"paas/cli/command"
	"paas/cluster"
	"paas/identity"
	"paas/internal/atomicfile"
)

// A context that "up" makes belongs to one data directory: two clusters of one
// host never share a name, and starting one takes nothing from the other.

// access is what the next "up" makes a context of while the cluster runs, when the
// one of before was removed or is in somebody else's home. It is kept in the data
// directory, sealed with the cluster's key, which lies beside it: no token is to be
// found there in plain text.
type access struct {
	Token string `json:"token"`
	CA    string `json:"ca"`
}

// sealedAccess is up.access.
type sealedAccess struct {
	Key string `json:"key"`
	Box []byte `json:"box"`
}

const accessPurpose = "up's access"

func accessFile(dir string) string { return filepath.Join(dir, "up.access") }

func accessSealer(dir string) (*identity.Sealer, error) {
	key, err := identity.LoadSealKey(filepath.Join(dir, "seal.key"))
	if err != nil {
		return nil, err
	}
	return identity.NewSealer(key)
}

// write keeps a, and leaves the file alone if it has it already: a disk without room must
// not keep a host from starting.
func (a access) write(dir string) error {
	if kept, err := readAccess(dir); err == nil && kept == a {
		return nil
	}
	sealer, err := accessSealer(dir)
	if err != nil {
		return err
	}
	plain, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("encode local credentials: %w", err)
	}
	sec, err := sealer.Seal(plain, accessPurpose)
	if err != nil {
		return err
	}
	text, err := json.Marshal(sealedAccess{sec.Key, sec.Box})
	if err != nil {
		return fmt.Errorf("encode local credentials: %w", err)
	}
	return atomicfile.Write(accessFile(dir), text, 0o600)
}

// readAccess returns what write kept. An absent file is fs.ErrNotExist.
func readAccess(dir string) (a access, err error) {
	text, err := os.ReadFile(accessFile(dir))
	if err != nil {
		return a, err
	}
	var sec sealedAccess
	if err := json.Unmarshal(text, &sec); err != nil {
		return a, fmt.Errorf("read %s: %w", accessFile(dir), err)
	}
	sealer, err := accessSealer(dir)
	if err != nil {
		return a, err
	}
	plain, err := sealer.Open(cluster.Secret{Key: sec.Key, Box: sec.Box}, accessPurpose)
	if err != nil {
		return a, err
	}
	return a, json.Unmarshal(plain, &a)
}

// claimContext writes the context of the data directory t.data and makes it the current
// one. It has the name that the directory's context had before, else the first of
// dev, dev-2, … that is nobody else's; t.name is it. before is the context that was
// the current one until now, "" if there was none.
func claimContext(s command.Settings, t *command.Target) (before string, err error) {
	err = s.Change(func(f *command.ContextFile, c *command.CredentialFile) error {
		t.Name = contextNameFor(s, f, t.Data, t.CA)
		if _, there := f.Context[f.Current]; there && f.Current != t.Name {
			before = f.Current
		}
		f.Context[t.Name] = t.Record()
		c.Context[t.Name] = command.Credential{Token: t.Token.Reveal()}
		f.Current = t.Name
		return s.WriteAuthority(t.Name, t.CA)
	})
	return before, err
}

// contextNameFor is the name for the context of a data directory. A context whose
// directory is gone has left its name to others.
func contextNameFor(s command.Settings, f *command.ContextFile, dir, authority string) string {
	for _, name := range slices.Sorted(maps.Keys(f.Context)) {
		if sameDir(f.Context[name].Data, dir) {
			return name
		}
	}
	for n := 1; ; n++ {
		name := command.DevContext
		if n > 1 {
			name += "-" + strconv.Itoa(n)
		}
		r, taken := f.Context[name]
		if !taken || r.Data != "" && !keepsData(r.Data) {
			return name
		}
		if pem, err := os.ReadFile(s.CAFile(name)); err == nil && r.Data == "" && string(pem) == authority {
			return name // of before contexts knew their directories
		}
	}
}

// workingToken returns the first token of the context of t.data, and of the directory
// itself, that is an admin's of t; "" if there is none.
func workingToken(ctx context.Context, s command.Settings, t *command.Target, version string) cluster.Redacted {
	kept, err := readAccess(t.Data) // without it there may still be a context
	if err == nil && t.CA == "" {
		t.CA = kept.CA
	}
	var tokens []cluster.Redacted
	if f, err := s.Contexts(); err == nil {
		if old, err := s.Lookup(contextNameFor(s, &f, t.Data, t.CA)); err == nil && (t.CA == "" || old.CA == t.CA) {
			tokens, t.CA = append(tokens, old.Token), old.CA
		}
	}
	for _, token := range append(tokens, cluster.Redacted(kept.Token)) {
		try := *t
		try.Token = token
		client, err := try.Client(version)
		if token == "" || err != nil {
			continue
		}
		if who, err := client.Whoami(ctx); err == nil && who.Scope == cluster.ScopeAdmin {
			return token
		}
	}
	return ""
}

// writeContext makes the running server the current context. A token that still
// works is kept.
func (h *host) writeContext(ctx context.Context, files command.Settings, r *command.UpRecord) error {
	t := &command.Target{Server: "https://" + r.Listen, CA: h.server.CAPEM(), Data: r.Data}
	if t.Token = workingToken(ctx, files, t, r.Version); t.Token == "" {
		token, err := h.server.NewAdminToken(ctx, auth.TokenName(os.Getenv))
		if err != nil {
			return err
		}
		t.Token = cluster.Redacted(token)
	}
	if err := (access{t.Token.Reveal(), t.CA}).write(r.Data); err != nil {
		return err
	}
	before, err := claimContext(files, t)
	r.Context, r.Before = t.Name, before
	return err
}

// renewContext writes the context of a cluster that runs already: it may have been
// removed, or never have been in this home.
func renewContext(ctx context.Context, in *command.Invocation, dir string, r *command.UpRecord) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t := &command.Target{Server: "https://" + r.Listen, Data: dir}
	if t.Token = workingToken(ctx, files, t, in.Version); t.Token == "" {
		return cluster.Errorf(cluster.KindUnauthenticated, "context", "paas is running in %s, but its context was not saved", dir).
			Because("no admin token for it was found").
			WithHint("restart it to create one: paas down" + command.DataFlag(in, dir) + " && paas up --detach" +
				command.DataFlag(in, dir))
	}
	r.Before, err = claimContext(files, t)
	r.Context, r.Notes = t.Name, nil
	return err
}

// dropContext forgets the contexts of a purged data directory, and returns their
// names and the one that is the current one now.
func dropContext(env func(string) string, dir string) (gone []string, current string, err error) {
	files, err := command.OpenSettings(env)
	if err != nil {
		return nil, "", err
	}
	f, err := files.Contexts()
	if err != nil {
		return nil, "", err
	}
	for _, name := range contextsOf(files, f, dir) {
		if err := files.Drop(name); err != nil {
			return gone, "", err
		}
		gone = append(gone, name)
	}
	f, err = files.Contexts()
	return gone, f.Current, err
}

// contextsOf returns the contexts of the cluster in dir. Further ones, such as those of coding agents, have the same CA.
func contextsOf(files command.Settings, f command.ContextFile, dir string) []string {
	names := slices.Sorted(maps.Keys(f.Context))
	authority := func(name string) string {
		pem, _ := os.ReadFile(files.CAFile(name)) // a context need not have one
		return string(pem)
	}
	own := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !sameDir(f.Context[name].Data, dir) })
	return slices.DeleteFunc(names, func(name string) bool {
		return !slices.ContainsFunc(own, func(o string) bool {
			return o == name || f.Context[name].Data == "" && f.Context[name].Server == f.Context[o].Server &&
				authority(o) != "" && authority(o) == authority(name)
		})
	})
}

// portHolder names who listens on addr: a cluster of this host, or a program.
func portHolder(in *command.Invocation, addr string) string {
	if files, err := command.OpenSettings(in.Env); err == nil {
		f, err := files.Contexts()
		for _, name := range slices.Sorted(maps.Keys(f.Context)) {
			dir := f.Context[name].Data
			if err != nil || dir == "" {
				continue
			}
			if r, err := command.ReadRecord(dir); err == nil && r.Alive() &&
				slices.Contains([]string{r.HTTP, r.HTTPS, r.Listen}, addr) {
				return fmt.Sprintf("the local cluster of context %q (%s)", name, tilde(dir, in.Env("HOME")))
			}
		}
	}
	return addressOwner(addr)
}

// keepsData reports whether dir holds a state, or may: what cannot be looked at
// counts as held.
func keepsData(dir string) bool {
	_, err := os.Stat(dir)
	return command.IsDataDir(dir) || err != nil && !errors.Is(err, fs.ErrNotExist)
}

// tellRunning names the clusters of this host that do run, and how to stop them.
func tellRunning(in *command.Invocation) {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return
	}
	f, err := files.Contexts()
	if err != nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(f.Context)) {
		dir := f.Context[name].Data
		if r, err := command.ReadRecord(dir); err == nil && dir != "" && r.Alive() {
			in.Out.Notef("The cluster of context %s is running; to stop it: paas down%s\n", name, command.DataFlag(in, dir))
		}
	}
}

// sameDir reports whether two paths name one directory, also through a symbolic link whose target was just removed.
func sameDir(a, b string) bool {
	resolve := func(dir string) string {
		if resolved, err := filepath.EvalSymlinks(dir); err == nil {
			return resolved
		} else if target, err := os.Readlink(dir); err == nil {
			return filepath.Clean(target)
		}
		return dir
	}
	return a == b || a != "" && resolve(a) == resolve(b)
}
