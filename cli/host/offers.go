//go:build linux

package host

import (
	"context"
	"os"
	"path/filepath"

	"paas/agent/engine"
	"paas/agent/offers"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/service"
	"paas/cluster"
)

// offersDir returns the data directory of the node on this host.
func offersDir(in *command.Invocation) (dir string, err error) {
	if os.Geteuid() != 0 {
		return "", cluster.Errorf(cluster.KindForbidden, "volume_location", "only root can manage the offers of a node").
			WithHint("run this command with sudo, on the node")
	}
	dir, err = in.DataDir()
	if in.String("data") == "" && service.Installed() {
		dir, err = service.InstalledDataDir()
	}
	if err == nil && !command.IsDataDir(dir) {
		err = cluster.Invalid("data", "%s is not a paas data directory", dir).Because("this command runs on the node that has the disk").
			WithFixes(cluster.FlagFix("run it there, or name the node's directory", "data=DIR"))
	}
	return dir, err
}

func offerDirectory(ctx context.Context, in *command.Invocation) error {
	data, err := offersDir(in)
	if err != nil {
		return err
	}
	if in.Arg(0) == "" {
		return listOffers(ctx, in, data)
	}
	dir, err := filepath.Abs(in.Arg(0))
	if err != nil {
		return err
	}
	reserved, err := engine.ReservedPaths(ctx)
	if err != nil {
		return cluster.Conflict("docker", "%s was not offered", dir).Because("%v", err).WithDetails("start Docker", "paas doctor")
	}
	offer, err := offers.Add(data, dir, reserved...)
	if err != nil {
		return err
	}
	return in.Print(offer, func(o *display.Output) { printOffer(o, offer) })
}

// printOffer mentions the delay instead of waiting, because root on a node may have no login with which to ask the cluster.
func printOffer(o *display.Output, offer offers.Offer) {
	o.Done("%s is offered for volumes", offer.Path)
	o.Notef("A running node takes a few seconds to report it. Before `paas apply`, wait until `paas nodes info NODE` lists it.\n")
	if len(offer.Mounts) == 0 {
		o.Warnf("it is on the root file system; if a disk belongs there, mount it and run this command again")
	}
	o.Next("paas volumes create data --disk " + offer.Path)
}

func listOffers(ctx context.Context, in *command.Invocation, data string) error {
	if _, err := offers.Read(data); err != nil {
		return err
	}
	all := (&offers.Node{DataDir: data}).Status(ctx)
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("This node offers no directory.\n")
			o.Next("paas nodes offer DIR")
			return
		}
		var rows [][]string
		for _, s := range all {
			rows = append(rows, []string{s.Path, offerState(s)})
		}
		o.Table([]string{"DIRECTORY", "STATE"}, rows)
	})
}

func withdrawDirectory(ctx context.Context, in *command.Invocation) error {
	data, err := offersDir(in)
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(in.Arg(0))
	if err != nil {
		return err
	}
	if err := in.Confirm(ctx, "Withdraw "+dir+"? Replicas with a volume in it cannot start again."); err != nil {
		return err
	}
	if err := offers.Withdraw(data, dir); err != nil {
		return err
	}
	return in.Print(offers.Offer{Path: dir}, func(o *display.Output) { o.Done("%s is no longer offered; its files are kept", dir) })
}
