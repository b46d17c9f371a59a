package host

import (
	"context"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
)

// JoinVerb returns the command "paas join".
func JoinVerb() *command.Verb {
	return &command.Verb{Name: "join", Aliases: []string{"joins"}, Group: command.GroupOperate,
		Summary:  "manage join tokens for adding nodes",
		Examples: []string{"paas join create --role agent", "paas join revoke 0123456789ab"},
		Verbs: []*command.Verb{
			{Name: "create", Summary: "create a join token and print it once", Needs: command.NeedsServer, Run: createJoin,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: role of the new node: server or agent", Value: "agent"},
					&cli.StringFlag{Name: "ttl", Usage: "`DURATION`: time until the token expires, at most 7d", Value: "1h"},
				},
				About: "A join token admits one node. It contains the servers' addresses, their CA fingerprint and a secret,\n" +
					"so anyone who has it can join. Only the token is written to stdout, so you can pipe it.",
				Examples: []string{"paas join create --role server", "paas join create --ttl 1d"}},
			{Name: "list", Aliases: []string{"ls"}, Summary: "list join tokens without their secrets",
				Needs: command.NeedsServer, Examples: []string{"paas join list"}, Run: listJoins},
			{Name: "revoke", Aliases: []string{"rm"}, Summary: "revoke a join token", Args: "ID",
				Takes: command.One, Needs: command.NeedsServer,
				Examples: []string{"paas join revoke 0123456789ab"}, Run: revokeJoin},
		}}
}

func createJoin(ctx context.Context, in *command.Invocation) error {
	ttl, err := command.ParseDays(in.String("ttl"))
	if err != nil {
		return err
	}
	j := api.CreateJoin{TTL: ttl}
	if err := j.Role.UnmarshalText([]byte(in.String("role"))); err != nil || j.Role == identity.RoleNone {
		return cluster.Invalid("role", "unknown role %q", in.String("role")).WithHint("use: server or agent")
	}
	in.Header()
	made, err := in.Client.CreateJoin(ctx, j)
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(made)
	}
	in.Out.Notef("Join token %s admits one node as %s until %s. It will not be shown again. On the new host, run as root:\n%s\n",
		made.ID, joinAs(&made.Join), format.LocalTime(made.ExpiresAt),
		in.Out.ErrStyle.Dim("  "+joinCommand(&made.Join, "'…'")))
	if j.Role == identity.RoleServer {
		if s, err := in.Client.Status(ctx); err == nil && s.Servers == 1 { // the token is valid without the advice
			WarnTwoServers(in.Out)
		}
	}
	_, err = io.WriteString(in.Out.Out, made.Text+"\n")
	return err
}

// WarnTwoServers explains that a second server makes a cluster less available.
func WarnTwoServers(o *display.Output) {
	o.Warnf("two servers tolerate no failure: while either is down, apps keep running, but nothing can be deployed or replaced")
	o.Notef("  Add a third server. With only two hosts, make the second one an agent.\n")
}

// joinAs is the role of the host that joins with j.
func joinAs(j *cluster.Join) string {
	if j.Server {
		return "server"
	}
	return "agent"
}

// joinCommand returns the command for the host that joins. The quoted token is not an argument, which other users of
// that host could read.
func joinCommand(j *cluster.Join, token string) string {
	return "PAAS_JOIN=" + token + " paas " + joinAs(j) + " --data /var/lib/paas --advertise IP --zone ZONE"
}

func listJoins(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Joins(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, j := range list {
			state := "good"
			switch {
			case j.Used():
				state = "used by " + string(j.Node)
			case !j.ExpiresAt.After(time.Now()):
				state = "expired"
			}
			rows = append(rows, []string{string(j.ID), joinAs(&j), state, format.LocalTime(j.ExpiresAt), j.CreatedBy})
		}
		o.Table([]string{"ID", "ROLE", "STATE", "EXPIRES", "BY"}, rows)
	})
}

func revokeJoin(ctx context.Context, in *command.Invocation) error {
	id := cluster.TokenID(in.Arg(0))
	in.Header()
	if err := in.Client.RevokeJoin(ctx, id); err != nil {
		return err
	}
	return in.Print(struct {
		ID cluster.TokenID `json:"id"`
	}{id}, func(o *display.Output) {
		o.Done("join token %s revoked; a node that already joined with it is not affected", id)
	})
}
