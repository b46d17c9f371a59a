//go:build linux

package doctor

import (
	"context"

	"golang.org/x/sys/unix"

	"paas/builder"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/service"
)

// checkHost checks what a node needs from this host. dir is its data directory.
func checkHost(ctx context.Context, dir string) []display.Finding {
	engine := checkDocker(ctx)
	all := []display.Finding{engine, checkGit(ctx)}
	all = append(all, judgeBuild(builder.HasSiteServer(), usesCgo())...)
	dirs := []string{dir}
	if engine.State == "ok" {
		dirs = append(dirs, engineDirs(ctx)...)
		all = append(all, checkBuildLimits(ctx))
	}
	all = append(all, judgeMemory(host.ReadMemory("/")))
	all = append(all, judgeDisks(readDisks(dirs...))...)
	all = append(all, judgeKernel(readKernel("/"))...)
	return all
}

// checkLocalStart checks what "paas up" needs in addition.
func checkLocalStart(ctx context.Context, dir string) []display.Finding {
	if service.Installed() {
		return checkPorts(dir)
	}
	return append(checkPorts(dir), checkNames(ctx, 8443))
}

// clockUnsynchronized reports whether the kernel knows of no time synchronization.
func clockUnsynchronized() bool {
	var timex unix.Timex // mode 0 only reads, which needs no privileges
	_, err := unix.Adjtimex(&timex)
	return err == nil && timex.Status&unix.STA_UNSYNC != 0
}

func checkDocker(ctx context.Context) display.Finding {
	v, err := host.CheckEngine(ctx)
	if err != nil {
		return display.Broken("docker", err)
	}
	return display.Fine("docker", "Docker Engine %s", v)
}

// checkBuildLimits checks whether a build could exhaust the host's resources.
func checkBuildLimits(ctx context.Context) display.Finding {
	err := builder.CheckLimits(ctx)
	if err == nil {
		return display.Fine("build limits", "build steps have memory, process and CPU limits")
	}
	e := display.AsError(err)
	return display.Warning("build limits",
		"run paas as root on the Docker host; with the systemd cgroup driver, Docker needs cgroup v2",
		"%s: %s", e.Message, e.Reason)
}

func checkGit(ctx context.Context) display.Finding {
	v, err := host.GitVersion(ctx)
	if err != nil {
		return display.Broken("git", err)
	}
	return display.Fine("git", "git %s", v)
}
