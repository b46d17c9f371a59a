package simulation

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// app describes an app of the simulation.
type app struct {
	name        cluster.AppName
	process     cluster.ProcessType
	memoryBytes int64
	maxReplicas int
}

// A node has room for 2 replicas of "large", so that it can fill the cluster. "db" has a volume.
var apps = []app{
	{"shop", cluster.ProcessWeb, 32 << 20, 9},
	{"queue", "worker", 32 << 20, 6},
	{"large", cluster.ProcessWeb, 400 << 20, 16},
	{"db", "db", 64 << 20, 1},
}

func (a app) release(program string) command.Command {
	p := cluster.Process{Command: []string{program}, MemoryBytes: a.memoryBytes, CPUMilli: 100}
	if a.process == cluster.ProcessWeb {
		p.Port, p.Check = 8080, cluster.Check{Kind: cluster.CheckTCP}
	}
	return command.CreateRelease{By: control.Platform(), App: a.name, Description: "Deploy " + program,
		Image:            cluster.Image{Repository: "apps/" + string(a.name), Digest: "sha256:" + strings.Repeat("ab", 32)},
		Processes:        map[cluster.ProcessType]cluster.Process{a.process: p},
		DefaultFormation: map[cluster.ProcessType]int{a.process: min(4, a.maxReplicas)}}
}

// request runs f on a server that believes that it leads, with that host's clock. It reports false if there is none.
func (s *simulation) request(f func(context.Context, *server)) bool {
	leaders := s.leaders()
	if len(leaders) == 0 {
		return false
	}
	to := pick(s, leaders)
	to.process.start(func() {
		ctx, cancel := context.WithTimeout(to.process.ctx, 10*time.Second)
		defer cancel()
		f(ctx, to)
	})
	return true
}

// operate deploys, scales, restarts and drains until a time. The store may refuse any of these commands.
func (s *simulation) operate(until time.Duration) {
	for s.elapsed() < until {
		s.sleep(s.between(0, 3*time.Second))
		s.request(func(ctx context.Context, to *server) {
			c := s.operation(to.Store.State())
			if _, err := to.Store.Propose(ctx, c); err != nil {
				s.tracef("%T failed: %v", c, err)
			} else {
				s.count["operations"]++
			}
		})
	}
}

func (s *simulation) operation(st *cluster.State) command.Command {
	by, a := control.Platform(), pick(s, apps)
	switch s.random.IntN(10) {
	case 0, 1, 2:
		return a.release("serve")
	case 3:
		return a.release("crash")
	case 4, 5:
		return command.Scale{By: by, App: a.name,
			Quantities: map[cluster.ProcessType]int{a.process: 1 + s.random.IntN(a.maxReplicas)}}
	case 6:
		return command.Restart{By: by, App: a.name}
	case 7:
		name := cluster.Hostname(fmt.Sprintf("www%d.example.com", s.random.IntN(2)))
		if _, err := st.Domain(name); err == nil {
			return command.RemoveDomain{By: by, App: "shop", Host: name}
		}
		return command.AddDomain{By: by, App: "shop", Host: name}
	}
	for n := range st.Nodes() {
		if n.Schedule() != cluster.ScheduleOpen {
			return command.ScheduleNode{By: by, ID: n.ID, Schedule: cluster.ScheduleOpen}
		}
	}
	return command.ScheduleNode{By: by, ID: pick(s, s.hosts).node.ID,
		Schedule: pick(s, []cluster.NodeSchedule{cluster.ScheduleDraining, cluster.ScheduleCordoned})}
}

// writeAndRead writes unique keys and reads them until a time. Requests overlap.
func (s *simulation) writeAndRead(until time.Duration) {
	for i := 0; s.elapsed() < until; i++ {
		s.sleep(s.between(0, 300*time.Millisecond))
		s.request(func(ctx context.Context, to *server) { s.write(ctx, to, fmt.Sprint("ledger/", i)) })
		s.request(func(ctx context.Context, to *server) {
			earlier := s.acknowledged
			if st, err := to.Store.Read(ctx); err == nil && !to.process.killed {
				s.checkWrites("a read on "+to.process.host.node.Name, st, earlier)
			}
		})
	}
}

func (s *simulation) write(ctx context.Context, to *server, key string) {
	out, err := to.Store.Propose(ctx,
		command.PutFile{By: control.Platform(), Key: key, Value: cluster.Secret{Key: "k", Box: []byte(key)}})
	e, _ := errors.AsType[*cluster.Error](err)
	switch {
	case to.process.killed: // the response is not sent
	case err == nil:
		s.tracef("%s acknowledged %s at index %d", to.process.host.node.Name, key, out.Index)
		s.acknowledged = append(s.acknowledged, key)
		s.checkWrites("the committed state", s.newest, []string{key})
	case e == nil || e.Kind != cluster.KindUnavailable:
		s.failf("write of %s: %v", key, err)
	case e.Code != "outcome_unknown":
		s.tracef("%s refused %s: %s", to.process.host.node.Name, key, e.Code)
		s.refused = append(s.refused, key)
	}
}
