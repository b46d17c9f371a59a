package databases

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/data/datatest"
	"paas/services"
	"paas/services/failover"
)

// servers plays the scripts of all databases. Each has one table with 100 rows.
type servers struct {
	mu     sync.Mutex
	all    map[cluster.AppName]*server
	faults faults
}

// server is the state of one database.
type server struct {
	logins, settings string // the inputs of their scripts
	// closed keeps apps out, and replicates is set from the start of an upgrade's copy until its end.
	closed, replicates bool
	additions          int // the calls of services.AddDatabases
}

// faults apply to all databases. The zero value has none.
type faults struct {
	// failing is a script that fails, and slow one that does not end.
	failing, slow services.Script
	// lostRows are missing in a follower, until the next copy.
	lostRows int
	// obstacle is the output of services.Replicable.
	obstacle string
	// lockHolder is the output of services.LockHolders. While there is one, no follower catches up.
	lockHolder string
}

func (s *servers) setFaults(f faults) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = f
}

func (s *servers) currentFaults() faults {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.faults
}

func (s *servers) get(name cluster.AppName) server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return *cmp.Or(s.all[name], &server{})
}

func (s *servers) play(ctx context.Context, script datatest.Script) int {
	if strings.Contains(script.Text, "\norder() {") {
		obey(ctx, script)
		return 0
	}
	if script.Name == "" { // a test write
		return 0
	}
	for s.currentFaults().slow == script.Name {
		if wait.Sleep(ctx, time.Second) != nil {
			return 1
		}
	}
	output, code := s.run(script, script.Input(ctx))
	script.Print(ctx, output)
	return code
}

func (s *servers) run(script datatest.Script, input string) (output string, code int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	db := cmp.Or(s.all[script.App], &server{})
	s.all[script.App] = db
	switch f := &s.faults; script.Name {
	case f.failing:
		return "", 1
	case services.Logins:
		db.logins = input
	case services.ApplySettings:
		db.settings = input
	case services.AddDatabases:
		db.additions++
	case services.Replicable:
		if f.obstacle != "" {
			return f.obstacle, services.NotReplicable
		}
	case services.ExpectCopy:
		db.replicates, db.closed = true, true
	case services.Publish:
		db.replicates, f.lostRows = true, 0
	case services.Unpublish:
		db.replicates = false
	case services.Close, services.Open, services.Takeover:
		db.closed = script.Name == services.Close
	case services.Drain:
		if f.lockHolder != "" {
			return "", services.NotDrained
		}
	case services.LockHolders:
		return f.lockHolder, 0
	case services.ReplicationStatus:
		return fmt.Sprintf(`{"failed_over": %t, "databases": [{"name": "app", "closed": %t, "slot": "active", "subscription": "enabled"}]}`,
			!db.replicates, db.closed), 0
	case services.DescribeServer:
		return `{"kind": "role", "name": "app"} {"database": "app", "kind": "table", "name": "public.items", "columns": ["id"]}`, 0
	case services.CompareRows:
		return strings.Repeat(fmt.Sprintln(100, 100, 100-f.lostRows, 100-f.lostRows), strings.Count(input, "\n")), 0
	}
	return "", 0
}

// obey plays services/obey.sh for a member of a pair without writes.
func obey(ctx context.Context, script datatest.Script) {
	states := map[failover.Role]failover.State{failover.Free: failover.Primary, failover.Leased: failover.Primary,
		failover.Follow: failover.Standby, failover.Detach: failover.Standby, failover.Stop: failover.Stopped}
	for lines := bufio.NewScanner(mesh.Input(ctx, script.Terminal)); lines.Scan(); {
		response := fmt.Sprintln(0, time.Now().UnixNano()/int64(failover.ClockUnit))
		if words := strings.Fields(lines.Text()); words[0] == "order" {
			response = fmt.Sprintln(0, states[failover.Role(words[2])], "100 yes")
		}
		script.Print(ctx, response)
	}
}

// forget resets the state of a database, as other data does.
func (s *servers) forget(name cluster.AppName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, name)
}
