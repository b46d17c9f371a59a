package host

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/server"
)

// ClusterVerb returns the command "paas cluster".
func ClusterVerb() *command.Verb {
	return &command.Verb{Name: "cluster", Group: command.GroupOperate, Summary: "the servers and the whole state",
		Examples: []string{"paas cluster status", "paas cluster export > state.json"},
		Verbs: []*command.Verb{
			{Name: "status", Summary: "servers: who leads, who votes, how many may be lost", Needs: command.NeedsServer,
				Run:      clusterStatus,
				Examples: []string{"paas cluster status", "paas cluster status --json"}},
			{Name: "export", Summary: "print the whole state in its canonical form, secrets sealed", Needs: command.NeedsServer,
				Examples: []string{"paas cluster export | sha256sum"},
				Run:      func(ctx context.Context, in *command.Invocation) error { return in.Client.Export(ctx, in.Out.Out) }},
			{Name: "recover", Summary: "make one server the only one, when most are lost for good", Run: recoverCluster,
				About: "It runs on the host of a server that is left, while no server runs. What that server has counts\n" +
					"from then on; what only the lost ones had is lost. They are removed from the cluster: if one\n" +
					"comes back it is refused, and joins anew with an empty data directory. Agents and apps go on\n" +
					"meanwhile. If only a minority is lost nothing has to be recovered: paas nodes remove NODE.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "data", Usage: "data `DIR` of the server that is left", EnvVars: []string{"PAAS_DATA"}},
					&cli.BoolFlag{Name: "yes", Usage: "do it without a question"},
					&cli.BoolFlag{Name: "force", Usage: "although so many of the others answer that nothing is lost"},
				},
				Examples: []string{"paas cluster recover --data /var/lib/paas"}},
		}}
}

func clusterStatus(ctx context.Context, in *command.Invocation) error {
	st, err := in.Client.Status(ctx)
	if err != nil {
		return err
	}
	if in.StaleReason != nil {
		askEach(ctx, in, st.Members)
	}
	return in.Print(st, func(o *display.Output) {
		voters, up := 0, 0
		var rows [][]string
		for _, m := range st.Members {
			if m.Voter {
				voters++
			}
			if m.Voter && m.State == cluster.NodeUp {
				up++
			}
			rows = append(rows, []string{m.Name, m.Zone, serverRole(&m), o.State(serverState(&m)), m.Address, string(m.ID)})
		}
		o.Table([]string{"SERVER", "ZONE", "ROLE", "STATE", "ADDRESS", "ID"}, rows)
		o.Printf("\n%s\n", quorum(voters, up))
	})
}

// askEach replaces what is known of servers that nobody leads by whether they answer.
func askEach(ctx context.Context, in *command.Invocation, members []api.ServerStatus) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var work sync.WaitGroup
	for i := range members {
		m := &members[i]
		m.Leader = false
		work.Go(func() {
			m.State = cluster.NodeDown
			if _, err := in.Client.StatusOf(ctx, m.Address); err == nil {
				m.State = cluster.NodeUp
			}
		})
	}
	work.Wait()
}

// askTime is how long a server may take to say that it is there.
const askTime = 3 * time.Second

func serverRole(m *api.ServerStatus) string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	}
	return "learner"
}

func serverState(m *api.ServerStatus) (display.Glyph, string) {
	switch {
	case m.State == cluster.NodeUp:
		return display.Good, "up"
	case m.State == cluster.NodeDown:
		return display.Bad, "down"
	}
	return display.Idle, m.State.String()
}

// quorum says how many servers may be lost.
func quorum(voters, up int) string {
	need := cluster.Majority(voters)
	spare := max(0, up-need)
	text := fmt.Sprintf("%d of %d voters up; %d %s needed for changes", up, voters, need, display.IsAre(need))
	switch {
	case up < need:
		return fmt.Sprintf("%s: nothing can be changed until %d more %s up", text, need-up, display.IsAre(need-up))
	case voters < 3:
		return text + "; three servers survive the loss of one: paas join create --role server"
	case spare == 0:
		return text + ": one more must not be lost"
	}
	return fmt.Sprintf("%s: %d more may be lost", text, spare)
}

func recoverCluster(ctx context.Context, in *command.Invocation) error {
	if in.String("data") == "" {
		return cluster.Invalid("data", "the data directory is missing").WithHint("name that of a server that is left: --data DIR")
	}
	dir, err := filepath.Abs(in.String("data"))
	if err != nil {
		return fmt.Errorf("find %s: %w", in.String("data"), err)
	}
	if !command.IsDataDir(dir) {
		return cluster.NotFound("data", "%s holds no server", api.OneLine(dir)).
			WithHint("name the data directory of one that is left: --data DIR")
	}
	lock, err := command.LockData(dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	if !in.Bool("force") {
		if err := server.CheckLost(ctx, dir); err != nil {
			return err
		}
	}
	if err := in.Confirm(ctx, "The server in "+api.OneLine(dir)+
		" becomes the only one; all others are removed. Go on?"); err != nil {
		return err
	}
	others, err := server.Recover(dir, slog.New(slog.NewTextHandler(in.Out.Err, &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		return err
	}
	return in.Print(struct {
		Data    string           `json:"data"`
		Removed []cluster.Member `json:"removed"`
	}{dir, others}, func(o *display.Output) {
		for _, m := range others {
			o.Notef("  %s (%s) is removed when this server starts\n", m.Name, m.Address)
		}
		o.Done("%s is the only server of its cluster now", dir)
		o.Next("paas server --data "+display.ShellWord(dir)+" …, with the flags as before",
			"then let new servers join: paas join create --role server")
	})
}
