package gitssh

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/api"
	"paas/cluster"
)

const (
	uploadPack      = "git-upload-pack"
	receivePack     = "git-receive-pack"
	lfsAuthenticate = "git-lfs-authenticate"

	// commandTicketLife outlasts any push, because the API rechecks the ticket of a running request.
	commandTicketLife = 48 * time.Hour
	// lfsTicketLife is short, because that ticket goes to the client. git-lfs asks again when it expires.
	lfsTicketLife = time.Hour
)

// gitCommand is a command that a client may run.
type gitCommand struct {
	service string
	app     cluster.AppName
	// upload is set if git-lfs-authenticate is for an upload.
	upload bool
}

// commandRE matches a service, a path that git may have quoted, and the operation of git-lfs.
var commandRE = cluster.Pattern(`^git[- ](upload-pack|receive-pack|lfs-authenticate) +'?([^' ]+)'?( +upload| +download)?$`)

// parseCommand accepts the paths /git/APP.git, APP.git and APP, and the same with projects/PROJECT for APP.
func parseCommand(line string) (gitCommand, error) {
	m := commandRE().FindStringSubmatch(line)
	if m == nil || ("git-"+m[1] == lfsAuthenticate) != (m[3] != "") {
		return gitCommand{}, errNoShell()
	}
	name := strings.TrimPrefix(strings.Trim(m[2], "/"), "git/")
	c := gitCommand{service: "git-" + m[1], app: cluster.AppName(strings.TrimSuffix(name, ".git")),
		upload: strings.HasSuffix(m[3], "upload")}
	if cluster.ValidateRepositoryName(c.app) != nil {
		return gitCommand{}, cluster.Invalid("app_name", "the repository path is not valid").
			Because("it must be /git/APP.git or /git/projects/PROJECT.git").WithFix("set the remote", "paas git remote --ssh -a APP")
	}
	return c, nil
}

func errNoShell() error {
	return cluster.Errorf(cluster.KindForbidden, "ssh_command", "your key was accepted, but this server runs only git over SSH").
		Because("it has no shell").WithFix("for a shell in an app", "paas help exec")
}

// session is one channel of a connection, which runs at most one command.
type session struct {
	*Server
	key     cluster.TokenID
	source  string // the client's host:port
	channel ssh.Channel
	// protocol is the client's GIT_PROTOCOL.
	protocol string
	// background waits for the goroutines of the session, which end when the channel is closed.
	background sync.WaitGroup
}

func (x *session) serve(ctx context.Context, c ssh.NewChannel, idle *idleTimer) {
	channel, requests, err := c.Accept()
	if err != nil {
		return // the client has left
	}
	x.channel = channel
	defer x.background.Wait()
	defer channel.Close()
	line, ok := x.awaitCommand(requests)
	if !ok {
		return
	}
	defer idle.pause()()
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	x.background.Go(func() {
		ssh.DiscardRequests(requests)
		hangUp()
	})
	var status struct{ Code uint32 }
	if err := x.run(ctx, line); err != nil {
		status.Code = 1
		x.report(err)
	}
	_ = channel.CloseWrite() // these fail only if the client has left
	_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(status))
}

// awaitCommand returns the command line of an exec request, or "" for a shell, so that its user gets an explanation.
// It refuses all other requests except the variable GIT_PROTOCOL.
func (x *session) awaitCommand(requests <-chan *ssh.Request) (line string, ok bool) {
	for r := range requests {
		var env struct{ Name, Value string }
		var exec struct{ Line string }
		start := r.Type == "shell" || r.Type == "exec" && ssh.Unmarshal(r.Payload, &exec) == nil
		protocol := r.Type == "env" && ssh.Unmarshal(r.Payload, &env) == nil && env.Name == "GIT_PROTOCOL"
		_ = r.Reply(start || protocol, nil) // fails only if the client has left
		if start {
			return exec.Line, true
		}
		if protocol {
			x.protocol = env.Value
		}
	}
	return "", false
}

func (x *session) run(ctx context.Context, line string) error {
	c, err := parseCommand(line)
	if err != nil {
		return err
	}
	ticket, err := x.config.Ticket(x.key, commandTicketLife)
	if err != nil {
		return err
	}
	b := &bridge{api: x.config.API, app: c.app, ticket: ticket, source: x.source, background: &x.background}
	switch c.service {
	case receivePack:
		return b.push(ctx, x.channel)
	case uploadPack:
		b.version2 = strings.Contains(":"+x.protocol+":", ":version=2:")
		return b.fetch(ctx, x.channel)
	}
	return x.authenticateLFS(ctx, b, c)
}

// authenticateLFS sends git-lfs to the repository's HTTPS address, with a ticket.
func (x *session) authenticateLFS(ctx context.Context, b *bridge, c gitCommand) error {
	service := uploadPack
	if c.upload {
		service = receivePack
	}
	if err := b.advertise(ctx, service, io.Discard); err != nil { // git-lfs shows this refusal, but not one over HTTPS
		return err
	}
	ticket, err := x.config.Ticket(x.key, lfsTicketLife)
	if err != nil {
		return err
	}
	return json.NewEncoder(x.channel).Encode(map[string]any{"href": x.config.RepositoryURL(c.app) + "/info/lfs",
		"header":     map[string]string{"Authorization": "Bearer " + ticket.Reveal()},
		"expires_in": int(lfsTicketLife.Seconds()) / 2}) // a transfer must also finish before the ticket expires
}

// report writes an error to the client's stderr.
func (x *session) report(err error) {
	if text, ok := errors.AsType[plainError](err); ok {
		_, _ = io.WriteString(x.channel.Stderr(), string(text)) // fails only if the client has left
		return
	}
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok {
		x.Log.Debug("SSH command failed", "err", err)
		e = cluster.Errorf(cluster.KindUnavailable, "git", "the transfer was interrupted").
			WithFix("check the result of a push", "paas releases")
	}
	api.RenderPlain(x.channel.Stderr(), api.Progress{Kind: api.ProgressFailed, Error: e})
}
