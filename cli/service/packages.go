package service

import (
	"context"
	"slices"
	"strings"

	"paas/cluster"
)

// dependencySteps returns the steps that install git and Docker from the distribution, and start Docker.
func (h *Host) dependencySteps(ctx context.Context) (steps []step, err error) {
	var missing []string
	if !h.Has("git") {
		missing = append(missing, "git")
	}
	unusable := h.CheckDocker(ctx)
	if unusable != nil && !h.Has("dockerd") {
		docker, err := h.dockerPackages()
		if err != nil {
			return nil, err
		}
		missing = append(missing, docker...)
	} else if _, stopped := h.Run(ctx, systemctl("is-active", "docker")...); unusable != nil && stopped == nil {
		return nil, unusable // running, but too old or broken
	}
	if missing != nil {
		lines, err := h.installCommands(missing)
		if err != nil {
			return nil, err
		}
		steps = append(steps, step{text: "install packages: " + strings.Join(missing, " "), do: func(ctx context.Context) error {
			return h.command(lines...)(context.WithoutCancel(ctx)) // an interrupted package manager needs repair
		}})
	}
	if unusable != nil {
		steps = append(steps, step{text: "start Docker", do: func(ctx context.Context) error {
			if err := h.command(systemctl("enable", "--now", "docker"))(ctx); err != nil {
				return err
			}
			return h.CheckDocker(ctx)
		}})
	}
	return steps, nil
}

// dockerPackages returns the distribution's packages of Docker Engine.
func (h *Host) dockerPackages() ([]string, error) {
	text, err := h.read("/etc/os-release")
	switch release := settings(text); {
	case err != nil:
		return nil, err
	case h.Has("apt-get"):
		return []string{"docker.io", "apparmor", "ca-certificates"}, nil // containers do not start without AppArmor's tools
	case release.variable("ID") == "fedora":
		return []string{"moby-engine"}, nil
	case release.variable("ID") == "amzn":
		return []string{"docker"}, nil
	}
	// On Red Hat Enterprise Linux and its rebuilds, the package "docker" is Podman.
	return nil, cluster.Conflict("docker", "Docker is not installed").
		Because("paas installs it only on Debian, Ubuntu, Fedora and Amazon Linux, which package it").
		WithHint("install Docker Engine from Docker's own repository, then run this command again")
}

func (h *Host) installCommands(packages []string) ([][]string, error) {
	switch {
	case h.Has("apt-get"):
		apt := []string{"apt-get", "-qq", "-o", "DPkg::Lock::Timeout=300"} // a new VM may still be updating itself
		return [][]string{
			slices.Concat(apt, []string{"update"}),
			slices.Concat(apt, []string{"install", "--yes", "--no-install-recommends"}, packages),
		}, nil
	case h.Has("dnf"):
		return [][]string{append([]string{"dnf", "install", "--quiet", "--assumeyes"}, packages...)}, nil
	}
	return nil, cluster.Conflict("install", "cannot install %s", strings.Join(packages, " and ")).
		Because("this host has neither apt-get nor dnf").WithHint("install it by hand, then run this command again")
}
