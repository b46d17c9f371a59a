//go:build linux

package host

import (
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	dockerapi "github.com/docker/docker/api"
	"github.com/docker/docker/client"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/internal/docker"
)

// oldestEngine is the API of Docker Engine 19.03.
const oldestEngine = 40

// engineFacts is what can be seen of a Docker Engine from outside, and what it
// said itself.
type engineFacts struct {
	Host      string // of DOCKER_HOST or a context; "" is this host's own engine
	Context   string // the docker context that names Host; "" if DOCKER_HOST does
	Socket    string // the file that it listens on; "" if it is no Unix socket
	Dial      error  // why the socket takes no connection
	Installed bool   // there is a dockerd to start
	Joined    bool   // this user is in the socket's group, since this session began
	Ask       error  // why it did not say its version
	Version   string
	API       string // the newest that it speaks: "1.41"
	LeastAPI  string // the oldest
	Memory    int64  // of its machine, in bytes; 0 if it did not say
	CPUs      int    // likewise
	Rootless  bool   // it runs as an ordinary user, in a network of its own
}

// CheckEngine returns the version of the local Docker Engine. Its errors explain how to fix the setup.
func CheckEngine(ctx context.Context) (version string, err error) {
	f := askEngine(ctx)
	return f.Version, judgeEngine(f)
}

// askEngine collects facts for at most ten seconds.
func askEngine(ctx context.Context) engineFacts {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	at, err := docker.Find()
	if err != nil {
		return engineFacts{Ask: err}
	}
	f := engineFacts{Context: at.Context}
	if at.Context != "" || os.Getenv(client.EnvOverrideHost) != "" {
		f.Host = at.Host
	}
	if u, err := url.Parse(at.Host); err == nil && u.Scheme == "unix" {
		f.Socket = u.Path
		conn, err := (&net.Dialer{}).DialContext(ctx, "unix", u.Path)
		if err != nil {
			f.Dial, f.Installed, f.Joined = err, isInstalled(), hasJoined(u.Path)
			return f
		}
		_ = conn.Close() // it was only to see
	}
	c, err := docker.Connect()
	if err != nil {
		f.Ask = err
		return f
	}
	defer func() { _ = c.Close() }()
	v, err := c.ServerVersion(ctx)
	f.Version, f.API, f.LeastAPI, f.Ask = v.Version, v.APIVersion, v.MinAPIVersion, err
	if i, err := c.Info(ctx); err == nil { // else the agent says what is wrong with it
		f.Rootless, f.Memory, f.CPUs = slices.Contains(i.SecurityOptions, "name=rootless"), i.MemTotal, i.NCPU
	}
	return f
}

// isInstalled reports whether the engine's program is where packages put it; a
// user's path may leave out those of administrators.
func isInstalled() bool {
	for _, name := range []string{"/usr/sbin/dockerd", "/usr/bin/dockerd", "/usr/local/bin/dockerd", "/snap/bin/dockerd"} {
		if _, err := os.Stat(name); err == nil {
			return true
		}
	}
	return false
}

// hasJoined reports whether the user is in the group of the file at path, but
// this process is not: groups are given when a session begins.
func hasJoined(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	me, err := user.Current()
	if !ok || err != nil {
		return false
	}
	ours, err := os.Getgroups()
	if err != nil {
		return false
	}
	all, err := me.GroupIds()
	return err == nil && slices.Contains(all, strconv.Itoa(int(stat.Gid))) && !slices.Contains(ours, int(stat.Gid))
}

// judgeEngine says why an engine cannot be used; nil if it can.
func judgeEngine(f engineFacts) error {
	e := f.trouble()
	if e == nil {
		return nil
	}
	switch {
	case f.Dial == nil && f.Ask == nil:
	case f.Context != "":
		e = e.WithHint("the docker context " + f.Context + " points to " + f.Host +
			"; to use the local Docker instead: docker context use default\nor " + e.Hint)
	case f.Host != "":
		e = e.WithHint("DOCKER_HOST is " + f.Host + "; unset it to use the local Docker\nor " + e.Hint)
	}
	return e
}

func (f *engineFacts) trouble() *cluster.Error {
	unusable := func(format string, args ...any) *cluster.Error {
		return cluster.Errorf(cluster.KindUnavailable, "docker", format, args...)
	}
	var misled *cluster.Error
	switch {
	case errors.As(f.Ask, &misled): // the context cannot be used
		return misled
	case errors.Is(f.Dial, os.ErrPermission) && f.Joined:
		return unusable("no permission to use Docker yet").
			Because("you were added to the group of %s after this session started", f.Socket).
			WithHint("log out and back in, or run in this shell: newgrp docker")
	case errors.Is(f.Dial, os.ErrPermission):
		return unusable("no permission to use Docker").Because("permission denied on %s", f.Socket).
			WithHint("join the docker group and log in again: sudo usermod -aG docker $USER")
	case errors.Is(f.Dial, os.ErrNotExist) && f.Host != "":
		return unusable("Docker socket not found").Because("%s does not exist", f.Socket).
			WithHint("install Docker: sudo apt-get install docker.io\nor start it: sudo systemctl start docker").Wrap(f.Dial)
	case errors.Is(f.Dial, os.ErrNotExist) && !f.Installed:
		return unusable("Docker is not installed").Because("neither dockerd nor %s was found", f.Socket).
			WithHint("install it: sudo apt-get install docker.io").Wrap(f.Dial)
	case f.Dial != nil:
		return unusable("Docker is not running").Because("%s: %v", f.Socket, rest.RootCause(f.Dial)).
			WithHint("start it: sudo systemctl start docker\nif it keeps stopping: sudo journalctl -u docker").Wrap(f.Dial)
	case f.Ask != nil:
		return unusable("Docker is not responding").Because("%v", f.Ask).
			WithHint("check it: docker version\nor restart it: sudo systemctl restart docker").Wrap(f.Ask)
	case f.Rootless:
		return unusable("rootless Docker is not supported").
			Because("the host cannot reach its container network, so health checks and routing would fail").
			WithHint("use rootful Docker: sudo apt-get install docker.io; unset DOCKER_HOST; docker context use default")
	case minorOf(f.API) < oldestEngine:
		return unusable("Docker %s is too old", f.Version).Because("its API version is %s; paas requires 1.%d", f.API, oldestEngine).
			WithHint("upgrade it: sudo apt-get install docker.io")
	case minorOf(f.LeastAPI) > minorOf(dockerapi.DefaultVersion):
		return unusable("Docker %s is too new for this version of paas", f.Version).
			Because("its minimum API version is %s; paas supports up to %s", f.LeastAPI, dockerapi.DefaultVersion).
			WithHint("upgrade paas on this host")
	}
	return nil
}

// minorOf is 41 for "1.41", and for what is no such version one that is wanted by
// nobody and refused by nobody.
func minorOf(api string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(api, "1."))
	if err != nil {
		return oldestEngine
	}
	return n
}

// engineFor checks Docker before a server or an agent starts. If paas has run in dir before, it only warns of a Docker
// that is unavailable, because the router can serve the containers that still run.
func engineFor(ctx context.Context, in *command.Invocation, dir string) error {
	f := askEngine(ctx)
	err := judgeEngine(f)
	if _, noRecord := command.ReadRecord(dir); noRecord == nil && f.isUnavailable() {
		in.Out.Warnf("%s: running apps are still served until Docker is available", display.AsError(err).Message)
		return nil
	}
	return err
}

// isUnavailable reports whether Docker is stopped or does not respond. Unlike a misconfiguration, that may be temporary.
func (f *engineFacts) isUnavailable() bool {
	if f.Dial != nil {
		return !errors.Is(f.Dial, os.ErrPermission)
	}
	return errors.Is(f.Ask, context.DeadlineExceeded) || client.IsErrConnectionFailed(f.Ask)
}
