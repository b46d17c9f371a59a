package service

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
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
		install, err := h.packageInstaller(missing)
		if err != nil {
			return nil, err
		}
		steps = append(steps, step{text: "install packages: " + strings.Join(missing, " "), do: install})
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

// packageInstaller returns the action that installs packages. It never interrupts the package manager, which would then
// need repair.
func (h *Host) packageInstaller(packages []string) (func(context.Context) error, error) {
	switch {
	case h.Has("apt-get"):
		return func(ctx context.Context) error { return h.installWithApt(ctx, packages) }, nil
	case h.Has("dnf"):
		install := h.command(append([]string{"dnf", "install", "--quiet", "--assumeyes"}, packages...))
		return func(ctx context.Context) error { return install(context.WithoutCancel(ctx)) }, nil
	}
	return nil, cluster.Conflict("install", "cannot install %s", strings.Join(packages, " and ")).
		Because("this host has neither apt-get nor dnf").WithHint("install it by hand, then run this command again")
}

func (h *Host) installWithApt(ctx context.Context, packages []string) error {
	if err := h.aptGet(ctx, "update"); err != nil {
		return err
	}
	if slices.Contains(packages, "docker.io") {
		// Debian 13 has the docker command in a package of its own. paas works without it, but its hints use it.
		if related, _ := h.Run(ctx, "apt-cache", "depends", "docker.io"); strings.Contains(related, "Recommends: docker-cli\n") {
			packages = append(slices.Clone(packages), "docker-cli")
		}
	}
	return h.aptGet(ctx, append([]string{"install", "--yes", "--no-install-recommends"}, packages...)...)
}

// A new VM may update itself for minutes after its first boot.
const (
	aptLockTime = 10 * time.Minute
	aptLockPoll = 3 * time.Second
)

// aptGet runs apt-get, and repeats it while another process has one of its locks. The option DPkg::Lock::Timeout would
// not cover those of the package lists and of the downloads.
func (h *Host) aptGet(ctx context.Context, args ...string) error {
	deadline := time.Now().Add(aptLockTime)
	for attempt := 0; ; attempt++ {
		_, err := h.Run(context.WithoutCancel(ctx), append([]string{"apt-get", "-qq"}, args...)...)
		if err == nil || !strings.Contains(err.Error(), "Could not get lock") || time.Now().After(deadline) {
			return err
		}
		if attempt == 0 {
			h.Notef("  wait up to %s for another process that is using apt …\n", format.Duration(aptLockTime))
		}
		if err := wait.Sleep(ctx, aptLockPoll); err != nil {
			return err
		}
	}
}
