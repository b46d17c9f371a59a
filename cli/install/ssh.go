package install

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
)

// sshFailed is the exit code of ssh for its own errors.
const sshFailed = 255

// sshClient runs commands on one host with the system's ssh.
type sshClient struct {
	destination string
	verb        string // the command of paas, for hints
	options     []string
	socketDir   string // of the shared connection; "" on Windows, whose ssh has none
}

var destinationRE = cluster.Pattern(`^(ssh://)?[A-Za-z0-9_\[][A-Za-z0-9_.@:%\[\]-]*$`)

func newSSHClient(in *command.Invocation) (*sshClient, error) {
	c := &sshClient{destination: in.Arg(0), verb: in.Verb.Name, options: []string{"-o", "ConnectTimeout=20",
		"-o", "ServerAliveInterval=20", "-o", "Compression=yes", "-o", "RemoteCommand=none"}}
	if !destinationRE().MatchString(c.destination) {
		return nil, cluster.Invalid("ssh", "invalid SSH destination %.80q", c.destination).
			WithHint("use USER@HOST, ssh://USER@HOST:PORT, or a host from ~/.ssh/config")
	}
	if _, err := exec.LookPath("ssh"); err != nil {
		return nil, cluster.Invalid("ssh", "ssh is not installed").WithHint("install the OpenSSH client")
	}
	if file := in.String("ssh-config"); file != "" {
		c.options = append(c.options, "-F", file)
	}
	if !in.MayAsk() {
		c.options = append(c.options, "-o", "BatchMode=yes")
	}
	if runtime.GOOS != "windows" { // one connection, so that a password is typed once
		var err error
		if c.socketDir, err = os.MkdirTemp("/tmp", "paas-ssh-"); err == nil { // TMPDIR may be too long for a socket
			c.options = append(c.options, "-o", "ControlMaster=auto", "-o", "ControlPersist=60",
				"-o", "ControlPath="+filepath.Join(c.socketDir, "s"))
		}
	}
	return c, nil
}

func (c *sshClient) command(ctx context.Context, option string, remote ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ssh", slices.Concat(c.options, []string{option, "--", c.destination}, remote)...)
	cmd.WaitDelay = time.Second // the shared connection may keep a pipe open
	return cmd
}

// output runs a command line of the remote shell, and returns its standard output, also after a failure.
func (c *sshClient) output(ctx context.Context, stdin io.Reader, line string) (string, error) {
	var out, messages bytes.Buffer
	cmd := c.command(ctx, "-T", line)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &out, &messages
	if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		reason := cmp.Or(strings.TrimSpace(messages.String()), format.Excerpt(out.String(), 600), err.Error())
		return out.String(), c.explain(cmd.ProcessState.ExitCode(), reason)
	}
	return out.String(), nil
}

// explain returns the error for an exit code of ssh and its messages.
func (c *sshClient) explain(code int, messages string) error {
	e := cluster.Errorf(cluster.KindUnavailable, "ssh", "cannot connect to %s", c.destination).Because("%.600s", messages)
	switch {
	case strings.Contains(messages, "No space left"), strings.Contains(messages, "quota exceeded"):
		return cluster.Conflict("disk", "the disk of %s is full", c.destination).Because("%.600s", messages).
			WithHint("free some space or enlarge the disk, then run this command again")
	case code != sshFailed:
		e.Message = "a command failed on " + c.destination
		return e
	case strings.Contains(messages, "Host key verification failed"):
		return e.WithHint("check and accept the host's key first: ssh " + c.destination)
	case strings.Contains(messages, "Permission denied"):
		return e.WithHint("check the user name, and add your key: ssh-copy-id " + c.destination)
	}
	return e.WithHint("check the address and that the SSH port is open; this must work: ssh " + c.destination)
}

var suggestedUserRE = cluster.Pattern(`as the user "?([a-z_][a-z0-9_-]{0,31})`)

// refusal returns the error for a host that printed a message instead of running a command. Cloud images do that for
// root, and name the right user.
func (c *sshClient) refusal(message string) error {
	user := "USER"
	if found := suggestedUserRE().FindStringSubmatch(message); found != nil {
		user = found[1]
	}
	address, isURL := strings.CutPrefix(c.destination, "ssh://")
	other := user + "@" + address[strings.LastIndexByte(address, '@')+1:]
	if isURL {
		other = "ssh://" + other
	}
	return cluster.Errorf(cluster.KindUnavailable, "ssh", "%s may not run commands", c.destination).
		Because("the host responded: %s", format.Excerpt(message, 600)).
		WithHint("connect as a user who may run sudo: paas " + c.verb + " " + other)
}

// stream runs a command line and shows its output on w. With stdin, the command gets a terminal.
func (c *sshClient) stream(ctx context.Context, stdin io.Reader, w io.Writer, line string) error {
	cmd := c.command(ctx, "-T", line)
	if stdin != nil {
		cmd = c.command(ctx, "-qt", line)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, w, w
	return cmd.Run()
}

// directHost returns the name that ssh connects to, or "" if it goes through a proxy or a jump host.
func (c *sshClient) directHost(ctx context.Context) (name string) {
	config, _ := c.command(ctx, "-G").Output() // without it the host counts as indirect
	for line := range strings.Lines(string(config)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); {
		case key == "hostname":
			name = value
		case (key == "proxyjump" || key == "proxycommand") && value != "none":
			return ""
		}
	}
	return name
}

func (c *sshClient) close() {
	if c.socketDir != "" {
		_ = c.command(context.Background(), "-Oexit").Run() // fails if there is no connection
		_ = os.RemoveAll(c.socketDir)
	}
}
