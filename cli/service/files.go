package service

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/internal/atomicfile"
)

const (
	// startTime is how long a node may take to become healthy.
	startTime = 3 * time.Minute
	// previousUnit keeps a unit that Install has replaced.
	previousUnit = "/etc/paas/paas.service.previous"
)

func digest(file string) (sum [sha256.Size]byte, err error) {
	f, err := os.Open(file)
	if err != nil {
		return sum, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return [sha256.Size]byte(h.Sum(nil)), err
}

// fileSteps returns the steps that write the binary, the settings and the unit, as far as they differ.
func (in *installation) fileSteps() (steps []step) {
	if in.copiesBinary {
		steps = append(steps, in.binaryStep())
	}
	if in.next != in.old || in.join != nil {
		content := in.next
		if in.join != nil {
			content = content.withVariable("PAAS_JOIN", in.request.JoinToken)
		}
		var shown []string
		for _, f := range in.next.flags() {
			if !slices.Contains(in.old.flags(), f) { // hand-written ones may hold secrets
				shown = append(shown, fmt.Sprintf(" --%s=%.40s", f.Name, f.Value))
			}
		}
		steps = append(steps, step{
			text: strings.TrimSuffix("write "+SettingsPath+":"+strings.Join(shown, ""), ":"),
			do:   func(context.Context) error { return in.write(SettingsPath, string(content), 0o600) },
			undo: func(context.Context) error {
				if in.old != "" {
					return in.write(SettingsPath, string(in.old), 0o600)
				}
				err := in.remove(SettingsPath)
				_ = in.remove(path.Dir(SettingsPath)) // unless it has other files
				return err
			},
		})
	}
	if in.unit != unitFor(in.binary) {
		steps = append(steps, in.unitStep())
	}
	return steps
}

func (in *installation) binaryStep() step {
	kept, replaced := BinaryPath+".previous", false
	existed := in.exists(BinaryPath)
	return step{
		text: fmt.Sprintf("install paas %s as %s", in.Self.Version, BinaryPath),
		do: func(context.Context) error {
			err := os.MkdirAll(in.path(path.Dir(BinaryPath)), 0o755)
			if err == nil && existed {
				err = errors.Join(in.remove(kept), os.Link(in.path(BinaryPath), in.path(kept)))
			}
			if err == nil {
				err = atomicfile.Copy(in.path(BinaryPath), in.Self.Path, 0o755)
			}
			replaced = err == nil
			return err
		},
		undo: func(context.Context) error {
			switch {
			case !replaced:
				return nil
			case !existed:
				return in.remove(BinaryPath)
			case in.started && in.node != nil && in.previous.FeatureLevel < in.Self.FeatureLevel:
				return fmt.Errorf("the new version may have upgraded the state already; the old one is kept as %s", kept)
			}
			return os.Rename(in.path(kept), in.path(BinaryPath))
		},
	}
}

func (in *installation) unitStep() step {
	reload := in.command(systemctl("daemon-reload"))
	text := "write " + UnitPath
	if in.unit != "" {
		text += ", keeping the old one as " + previousUnit
	}
	return step{
		text: text,
		do: func(ctx context.Context) (err error) {
			if in.unit != "" {
				err = in.write(previousUnit, in.unit, 0o600)
			}
			if err == nil {
				err = in.write(UnitPath, unitFor(in.binary), 0o644)
			}
			return errors.Join(err, reload(ctx))
		},
		undo: func(ctx context.Context) error {
			if in.unit == "" {
				return errors.Join(in.remove(UnitPath), reload(ctx))
			}
			return errors.Join(in.write(UnitPath, in.unit, 0o644), in.remove(previousUnit), reload(ctx))
		},
	}
}

// startStep starts or restarts the service.
func (in *installation) startStep() step {
	s := step{text: "start paas and wait until it is healthy", do: in.start}
	if in.active {
		s.text = "restart paas and wait until it is healthy"
	}
	isNew := !in.exists(in.next.dataDir()) && in.request.Restore == nil
	s.undo = func(ctx context.Context) error {
		in.stopped = true
		err := in.command(systemctl("stop", "paas"))(ctx)
		_, _ = in.Run(ctx, systemctl("reset-failed", "paas")...) // fails if the unit is not marked
		if isNew && err == nil {
			return in.purge(ctx, in.next.dataDir())
		}
		return err
	}
	return s
}

func (in *installation) start(ctx context.Context) error {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	in.started = true
	// The unit has Type=notify, so systemctl returns when the node is healthy or has exited.
	if _, err := in.Run(limited, systemctl("restart", "paas")...); err == nil {
		if in.join != nil {
			if err := in.write(SettingsPath, string(in.next), 0o600); err != nil {
				in.Warnf("the spent join token stays in %s: %v", SettingsPath, err)
			}
		}
		return nil
	}
	if _, err := identity.LoadNode(in.path(in.next.dataDir() + "/node")); err == nil && in.join != nil && in.next.role() == "server" {
		// It may be a voter already, and removing it could cost the cluster its quorum.
		return cluster.Errorf(cluster.KindUnavailable, "install", "this server has joined the cluster, but is not healthy yet").
			Because("it stays installed, because the cluster may need its vote").
			WithHint("read its log on the host: journalctl -u paas\nto give up, first run: paas nodes remove NODE").
			Wrap(errIrreversible)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	e := cluster.Errorf(cluster.KindUnavailable, "install", "paas did not start")
	if limited.Err() != nil {
		e.Message = "paas was not healthy after " + startTime.String()
	}
	log, _ := in.Run(ctx, "journalctl", "--unit=paas", "--identifier=paas", "--output=cat", "--no-pager",
		fmt.Sprintf("--since=@%d", began.Unix())) // the hint names the command
	e = e.Because("its last messages were:\n%s", lastLines(log, 8)).WithHint("read the whole log on the host: journalctl -u paas")
	if in.join != nil {
		e.Hint += "\nif the cluster lists this host, remove it: paas nodes remove NODE"
	}
	return e
}

// purge removes a data directory with the containers, network and images of its node.
func (h *Host) purge(ctx context.Context, dataDir string) error {
	if h.exists(dataDir + "/up.json") {
		if _, err := h.Run(ctx, h.Self.Path, "down", "--purge", "--yes", "--data", h.path(dataDir)); err != nil {
			return err
		}
	}
	if dataDir != DataDir {
		return nil // it may hold other files
	}
	if err := os.RemoveAll(h.path(dataDir)); !errors.Is(err, syscall.EBUSY) { // a mount point stays, empty
		return err
	}
	return nil
}
