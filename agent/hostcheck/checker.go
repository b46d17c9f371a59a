package hostcheck

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/agent/hostfirewall"
	"paas/api/mesh"
	"paas/cluster/format"
	"paas/internal/wait"
)

// Engine is the part of engine.Docker that the checks use.
type Engine interface {
	Info(context.Context) (engine.Info, error)
	StartProbe(context.Context) (engine.Probe, error)
	InspectProbe(context.Context) (engine.Probe, error)
	RemoveProbe(context.Context) error
}

// Config configures a Checker.
type Config struct {
	Engine Engine
	// OpenGateway returns when the gateway of links listens.
	OpenGateway func(context.Context) error
	Firewall    func(context.Context) hostfirewall.Firewall
}

// Checker implements mesh.HostChecker. Concurrent calls run one after another.
type Checker struct {
	config Config
	mu     sync.Mutex
}

// New returns a Checker.
func New(c Config) *Checker { return &Checker{config: c} }

const (
	cleanupTime = 20 * time.Second
	// infoTime is how long Docker has to show that it is only slow, after the test has used up testTime.
	infoTime = 10 * time.Second
	testTime = mesh.HostCheckTime - infoTime - cleanupTime
	// exitDelay is how long Docker may take to notice that a container has exited.
	exitDelay = time.Second
	// fewOpenFiles is the kernel's default hard limit, which a busy web server exceeds.
	fewOpenFiles = 4096
)

// CheckHost returns when ctx ends, because a session waits for its calls before it reconnects. The check itself runs to
// its end: Docker would finish a cancelled request after the cleanup, and so leave the container behind.
func (c *Checker) CheckHost(ctx context.Context) []mesh.HostCheck {
	done := make(chan []mesh.HostCheck, 1)
	go func() { done <- c.check(context.WithoutCancel(ctx)) }()
	select {
	case results := <-done:
		return results
	case <-ctx.Done():
		return []mesh.HostCheck{warning("containers", "repeat it: paas doctor", "the test was interrupted")}
	}
}

func (c *Checker) check(detached context.Context) []mesh.HostCheck {
	ctx, cancel := context.WithTimeout(detached, testTime)
	defer cancel()
	c.mu.Lock()
	defer c.mu.Unlock()
	defer func() {
		cleanup, cancel := context.WithTimeout(detached, cleanupTime)
		defer cancel()
		_ = c.config.Engine.RemoveProbe(cleanup) // the next check or a purge tries again
	}()
	probe, err := c.config.Engine.StartProbe(ctx)
	if err != nil {
		return c.explainStart(ctx, err)
	}
	network := c.checkNetwork(ctx, probe)
	if slices.ContainsFunc(network, func(r mesh.HostCheck) bool { return r.State != mesh.CheckPassed }) {
		_ = wait.Sleep(ctx, exitDelay)
	}
	if _, err := c.config.Engine.InspectProbe(ctx); err != nil { // a start succeeds even if the program is then refused
		return c.explainStart(ctx, err)
	}
	return slices.Concat([]mesh.HostCheck{passed("containers", "containers start")}, network, judgeOpenFiles(probe.OpenFiles))
}

func (c *Checker) explainStart(ctx context.Context, cause error) []mesh.HostCheck {
	reason, hint := format.Excerpt(cause.Error(), 400), "read Docker's log on the host: sudo journalctl -u docker"
	late, cancel := context.WithTimeout(context.WithoutCancel(ctx), infoTime)
	defer cancel()
	info, err := c.config.Engine.Info(late) // without it the general hint applies
	switch {
	case ctx.Err() != nil && err == nil:
		return []mesh.HostCheck{warning("containers", "repeat it when the host is less busy: paas doctor",
			"the host is slow: Docker responds, but the test did not finish in %s", format.Duration(testTime))}
	case ctx.Err() != nil:
		reason, hint = "Docker does not respond", "restart it on the host: sudo systemctl restart docker"
	case strings.HasPrefix(info.Root, "/var/snap/"):
		reason += "; Docker's snap refuses the option no-new-privileges, which every replica has"
		hint = "replace the snap, which deletes its containers and volumes: sudo snap remove docker && sudo apt-get install docker.io"
	case strings.Contains(reason, "apparmor_parser"):
		hint = "install AppArmor's tools on the host: sudo apt-get install apparmor"
	case strings.Contains(reason, "No chain/target/match"):
		hint = "a reload of the firewall has removed Docker's rules; restore them: sudo systemctl restart docker"
	case strings.Contains(reason, "address pool"):
		hint = "remove unused Docker networks, or set default-address-pools in /etc/docker/daemon.json"
	case strings.Contains(reason, "no space left"):
		hint = "free disk space on the host; see what Docker uses: docker system df"
	}
	return []mesh.HostCheck{failed("containers", hint, "containers do not start", "%s", reason)}
}

// judgeMTU compares the MTUs of apps and builds with that of the uplink. Larger packets get through only if every
// network on the way passes ICMP errors, so a mismatch is a warning.
func judgeMTU(apps int, probe engine.Probe, uplink net.Interface) (all []mesh.HostCheck) {
	const mismatch = "%s have an MTU of %d, but %s has only %d, so their downloads and TLS connections may hang"
	if uplink.MTU == 0 {
		return nil
	}
	if apps > uplink.MTU {
		hint := fmt.Sprintf("let paas create its network again, which restarts the node's replicas; on the host:\n"+
			"  sudo systemctl stop paas\n"+
			"  sudo docker ps -aq --filter network=%[1]s | sudo xargs -r docker stop | sudo xargs -r docker rm\n"+
			"  sudo docker network rm %[1]s\n"+
			"  sudo systemctl start paas", probe.Network)
		all = append(all, warning("mtu", hint, mismatch, "apps", apps, uplink.Name, uplink.MTU))
	}
	if probe.BuildMTU > uplink.MTU {
		hint := fmt.Sprintf(`set "mtu": %d in /etc/docker/daemon.json on the host, then run: sudo systemctl restart docker`, uplink.MTU)
		all = append(all, warning("mtu", hint, mismatch, "builds", probe.BuildMTU, uplink.Name, uplink.MTU))
	}
	if all == nil {
		return []mesh.HostCheck{passed("mtu", "the MTU fits "+uplink.Name)}
	}
	return all
}

func judgeOpenFiles(limit int64) []mesh.HostCheck {
	if limit == 0 || limit > fewOpenFiles {
		return nil
	}
	return []mesh.HostCheck{warning("open files",
		"set LimitNOFILE=524288 with sudo systemctl edit containerd, then restart containerd and Docker",
		"a replica can have only %d open files and connections", limit)}
}

func passed(check, text string) mesh.HostCheck {
	return mesh.HostCheck{Check: check, State: mesh.CheckPassed, Text: text}
}

func warning(check, hint, text string, args ...any) mesh.HostCheck {
	return mesh.HostCheck{Check: check, State: mesh.CheckWarning, Text: fmt.Sprintf(text, args...), Hint: hint}
}

func failed(check, hint, problem, why string, args ...any) mesh.HostCheck {
	reason := fmt.Sprintf(why, args...)
	return mesh.HostCheck{Check: check, State: mesh.CheckFailed, Text: problem + ": " + reason, Hint: hint,
		Problem: problem, Reason: reason}
}
