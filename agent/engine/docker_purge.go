package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
)

// VolumeNames returns the Docker names of a cluster's volumes on this host.
func VolumeNames(ctx context.Context, id cluster.ClusterID) ([]string, error) {
	d, err := NewDocker(id)
	if err != nil {
		return nil, err
	}
	defer func() { _ = d.Close() }()
	all, err := d.ownVolumes(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("list volumes: %w", err)
	}
	var out []string
	for _, v := range all {
		out = append(out, v.names...)
	}
	slices.Sort(out)
	return out, nil
}

// Purge removes a cluster's containers, keeper, network and firewall table from this host. Named volumes stay. It continues
// after errors and returns all of them. The error is a *StuckNetworkError only if all the rest is gone.
func Purge(ctx context.Context, id cluster.ClusterID) error {
	d, err := NewDocker(id)
	if err != nil {
		return err
	}
	defer func() { _ = d.Close() }()
	all, err := d.List(ctx)
	if err != nil {
		return fmt.Errorf("purge: list containers: %w", err)
	}
	removeForwardPasses(ctx, id)
	err = errors.Join(removeAll(ctx, d, all), d.offers.UnpinAll(), d.removeKeeper(ctx, id), d.RemoveProbe(ctx))
	networkErr := d.removeNetwork(ctx)
	if err = errors.Join(err, releaseForwarding(id), removeFirewall(id)); err == nil || errors.As(networkErr, new(*StuckNetworkError)) {
		return cmp.Or(err, networkErr)
	}
	return errors.Join(err, networkErr)
}

// maxParallelRemovals limits concurrent container removals. Sequential removal takes minutes on a host with many apps.
const maxParallelRemovals = 8

// removeAll removes containers. It continues after errors and returns all of them.
func removeAll(ctx context.Context, from Containers, all []Container) error {
	failed := make([]error, len(all))
	var g errgroup.Group
	g.SetLimit(maxParallelRemovals)
	for i, made := range all {
		g.Go(func() error {
			if err := from.Remove(ctx, made.ID); err != nil {
				failed[i] = fmt.Errorf("remove container %s: %w", made.ID, err)
			}
			return nil
		})
	}
	_ = g.Wait() // the errors are in failed
	return errors.Join(failed...)
}
