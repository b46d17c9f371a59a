package oneoff

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// ProxyVerb returns the command "paas proxy".
func ProxyVerb() *command.Verb {
	return &command.Verb{Name: "proxy", Group: command.GroupLook,
		Summary: "forward a local port to a running replica", Args: "PORT | LOCAL:REMOTE [REPLICA]",
		Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsApp, NumberFirst: true, Run: proxy,
		About: "Listens on 127.0.0.1 until Ctrl-C and forwards each TCP connection through the cluster to the\n" +
			"replica's port, without exposing it to anyone else. REPLICA is a name such as web.1, or a process\n" +
			"type to use any of its replicas, and defaults to web, or to the process of a database or a Compose\n" +
			"service. The app must listen on 0.0.0.0, not on 127.0.0.1.",
		Examples: []string{"paas proxy db 5432", "paas proxy 8081:8080 web.2 -a blog"}}
}

// parsePorts reads PORT or LOCAL:REMOTE. LOCAL 0 is any free port.
func parsePorts(text string) (local, remote int, err error) {
	here, there, two := strings.Cut(text, ":")
	if !two {
		there = here
	}
	parse := func(s string) int {
		n, err := strconv.ParseUint(s, 10, 16)
		if err != nil || strings.HasPrefix(s, "+") {
			return -1
		}
		return int(n)
	}
	local, remote = parse(here), parse(there)
	if local < 0 || remote < 1 {
		return 0, 0, cluster.Invalid("port", "invalid port %q", format.OneLine(text)).
			WithHint("use PORT or LOCAL:REMOTE: paas proxy 15432:5432")
	}
	return local, remote, nil
}

func proxy(ctx context.Context, in *command.Invocation) error {
	local, remote, err := parsePorts(in.Arg(0))
	if err != nil {
		return err
	}
	instance := in.Arg(1)
	if instance == "" {
		app, err := in.Client.App(ctx, in.App)
		if err != nil {
			return err
		}
		instance = string(cluster.ProcessWeb)
		if app.Service != nil {
			instance = string(app.Service.Process())
		} else if (app.Project != nil || app.Child != nil) && app.Scaled(cluster.ProcessMain) > 0 {
			instance = string(cluster.ProcessMain)
		}
	}
	if err := checkReplica(ctx, in, instance); err != nil {
		return err
	}
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(local)))
	if errors.Is(err, syscall.EADDRINUSE) {
		return cluster.Conflict("port", "local port %d is in use", local).
			WithHint("use a free local port: paas proxy 0:" + strconv.Itoa(remote))
	}
	if err != nil {
		return cluster.Invalid("port", "cannot listen on local port %d", local).Because("%v", rest.RootCause(err))
	}
	if in.Out.JSON {
		if err := in.Out.Line(map[string]any{"address": l.Addr().String(), "instance": instance, "port": remote}); err != nil {
			return errors.Join(err, l.Close())
		}
	} else {
		in.Out.Done("%s forwards to port %d of %s in %s", l.Addr(), remote, instance, in.App)
		in.Out.Notef("  Press Ctrl-C to stop.\n")
	}
	return ForwardConnections(ctx, in, l, mesh.ConnectRequest{App: in.App, Instance: instance, Port: remote})
}

// checkReplica returns an error unless name is a running replica or process type, before a port is opened for it.
func checkReplica(ctx context.Context, in *command.Invocation, name string) error {
	list, err := in.Client.Processes(ctx, in.App)
	if err != nil {
		return err
	}
	var there []string
	for _, a := range list.Allocations {
		if a.Desired != cluster.DesiredRun {
			continue
		}
		if a.Instance == name || string(a.Type) == name {
			return nil
		}
		there = append(there, a.Instance)
	}
	e := cluster.NotFound("instance", "app %s has no running replica %q", in.App, format.OneLine(name)).
		WithHint("list replicas: paas ps -a " + string(in.App))
	if len(there) > 0 {
		slices.Sort(there)
		e = e.Because("running replicas: %s", strings.Join(slices.Compact(there), ", "))
	}
	return e
}

// ForwardConnections forwards the connections that l accepts to a replica. It returns nil when ctx ends.
func ForwardConnections(ctx context.Context, in *command.Invocation, l net.Listener, to mesh.ConnectRequest) error {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(ctx, func() { _ = l.Close() }) // wakes Accept
	defer stop()
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		all.Go(func() {
			defer conn.Close()
			wake := context.AfterFunc(ctx, func() { _ = conn.Close() })
			defer wake()
			if _, err := in.Client.Connect(ctx, to, &mesh.Bytes{In: conn, Out: conn}); err != nil &&
				cluster.KindOf(err) != cluster.KindInternal && ctx.Err() == nil {
				e := display.AsError(err) // a connection that the local client closed is no error
				in.Out.Warnf("%s: %s", e.Message, e.Reason)
			}
		})
	}
}
