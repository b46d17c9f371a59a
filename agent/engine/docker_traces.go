package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	dockernetwork "github.com/docker/docker/api/types/network"
	dockervolume "github.com/docker/docker/api/types/volume"

	"paas/cluster"
	"paas/internal/docker"
)

// Traces counts what a cluster has in Docker.
type Traces struct{ Volumes, Containers, Networks int }

// FindTraces returns the traces of all clusters in this host's Docker Engine.
func FindTraces(ctx context.Context) (map[cluster.ClusterID]*Traces, error) {
	c, err := docker.Connect()
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	labelled := filters.NewArgs(filters.Arg("label", labelCluster))
	volumes, errVolumes := c.VolumeList(ctx, dockervolume.ListOptions{Filters: labelled})
	containers, errContainers := c.ContainerList(ctx, dockercontainer.ListOptions{All: true, Filters: labelled})
	networks, err := c.NetworkList(ctx, dockernetwork.ListOptions{Filters: labelled})
	if err = cmp.Or(errVolumes, errContainers, err); err != nil {
		return nil, fmt.Errorf("search Docker for other clusters: %w", err)
	}
	all := map[cluster.ClusterID]*Traces{}
	of := func(labels map[string]string) *Traces {
		id := cluster.ClusterID(labels[labelCluster])
		all[id] = cmp.Or(all[id], &Traces{})
		return all[id]
	}
	for _, x := range volumes.Volumes {
		of(x.Labels).Volumes++
	}
	for _, x := range containers {
		of(x.Labels).Containers++
	}
	for _, x := range networks {
		of(x.Labels).Networks++
	}
	maps.DeleteFunc(all, func(id cluster.ClusterID, _ *Traces) bool { return id.Validate() != nil })
	return all, nil
}
