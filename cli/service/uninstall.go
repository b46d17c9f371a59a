package service

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"

	"paas/cluster"
)

// Uninstall stops the node and its containers, and removes the unit, the binary and the ufw rules of Install. It keeps
// the state and the settings unless r.Purge is set, and always keeps volumes and Docker.
func (h *Host) Uninstall(ctx context.Context, r *Request) (*Result, error) {
	unit, err := h.read(UnitPath)
	text, errSettings := h.read(SettingsPath)
	rules, errRules := h.firewallRemovals()
	if err := cmp.Or(errors.Join(err, errSettings, errRules), checkUnit(unit)); err != nil {
		return nil, err
	}
	if n, err := h.Console(ctx, h.path(settings(text).dataDir()), ConsoleQuery{}); err == nil && n.Essential && !r.Force {
		return nil, cluster.Conflict("quorum", "the cluster would lose its quorum without server %s", n.Name).
			WithHint("remove it from the cluster first: paas nodes remove " + n.Name +
				"\nor, to give up the whole cluster, add: --force")
	}
	var steps []step
	if unit != "" {
		steps = append(steps, step{text: "stop and disable the service", do: h.command(systemctl("disable", "--now", "paas"))})
	}
	switch dataDir := settings(text).dataDir(); {
	case r.Purge && h.exists(dataDir):
		steps = append(steps, step{text: "delete " + dataDir + " and the containers and images of paas; volumes are kept",
			do: func(ctx context.Context) error { return h.purge(ctx, dataDir) }})
	case unit != "" && h.exists(dataDir+"/up.json"):
		steps = append(steps, step{text: "stop the containers of paas; the state stays in " + dataDir,
			do: h.command([]string{h.Self.Path, "down", "--data", h.path(dataDir)})})
	}
	steps = append(steps, rules...)
	if r.Purge && text != "" {
		steps = append(steps, step{text: "remove " + SettingsPath, do: func(context.Context) error {
			err := errors.Join(h.remove(SettingsPath), h.remove(previousUnit))
			_ = h.remove(path.Dir(SettingsPath)) // unless it has other files
			return err
		}})
	}
	if unit != "" {
		steps = append(steps, step{text: "remove " + UnitPath, do: func(ctx context.Context) error {
			return cmp.Or(h.remove(UnitPath), h.command(systemctl("daemon-reload"))(ctx))
		}})
	}
	if binaryOf(unit) == BinaryPath && h.exists(BinaryPath) {
		steps = append(steps, step{text: "remove " + BinaryPath, do: h.removeBinary})
	} else if h.Self.Packaged {
		h.Notef("%s belongs to a package; remove it with apt or dnf.\n", h.Self.Path)
	}
	return h.perform(ctx, steps, r)
}

// removeBinary removes the binary with the copies that upgrades have left.
func (h *Host) removeBinary(context.Context) error {
	staged, _ := filepath.Glob(h.path(path.Dir(BinaryPath) + "/.paas-upgrade-*")) // the pattern is valid
	errs := []error{h.remove(BinaryPath), h.remove(BinaryPath + ".previous")}
	for _, dir := range staged {
		errs = append(errs, os.RemoveAll(dir))
	}
	return errors.Join(errs...)
}
