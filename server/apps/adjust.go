package apps

import (
	"cmp"
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/scheduler"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

func (s *processService) AdjustProcess(
	ctx context.Context, name cluster.AppName, t cluster.ProcessType, in api.AdjustProcess,
) (*api.DeployResult, error) {
	if err := t.Validate(); err != nil {
		return nil, err
	}
	onlySize := in == api.AdjustProcess{MemoryBytes: in.MemoryBytes, CPUMilli: in.CPUMilli}
	if db := s.Store.State().LookupApp(name); db != nil && db.Service != nil && onlySize {
		return s.databases.Resize(ctx, db, t, in.MemoryBytes, in.CPUMilli)
	}
	return s.deployer.Change(ctx, name, "a change of "+string(t), func(st *cluster.State, app *cluster.App) (command.Command, error) {
		settings := in.Settings()
		if in.Check != nil {
			settings.Check = new(adjustCheck(currentCheck(st, app, t), *in.Check))
		}
		if err := checkSize(st, app, t, settings); err != nil {
			return nil, err
		}
		if reasons := scheduler.NeverFits(st, cluster.Process{MemoryBytes: in.ReservedBytes}.With(settings)); reasons != nil {
			return nil, cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "%s was not resized: no node is large enough", t).
				Because("%s", strings.Join(reasons, "; ")).WithFix("see the nodes' sizes", "paas nodes")
		}
		return command.AdjustProcess{By: s.By(ctx), App: name, Type: t, Settings: settings}, nil
	})
}

// checkSize refuses the settings that a limit would leave without effect.
func checkSize(st *cluster.State, app *cluster.App, t cluster.ProcessType, m cluster.ManualSettings) error {
	p, exists := releaseplan.ProcessesOf(st, app.Name, app.Current)[t]
	if !exists {
		p = cluster.Process{MemoryBytes: st.ElasticMemory()}.With(app.Manual[t])
	}
	p, refused := p.With(m), cluster.Invalid("process", "%s was not resized", t)
	if m.ReservedBytes > p.MemoryBytes {
		return refused.Because("the reservation is above the memory limit of %s", format.Memory(p.MemoryBytes)).
			WithFlags("raise the limit too", "memory=SIZE")
	}
	if p.CPULimitMilli != 0 && p.Size().CPUMilli > p.CPULimitMilli && cmp.Or(m.CPUMilli, m.CPULimitMilli) != 0 {
		return refused.Because("the CPU reservation is above the CPU limit").WithFlags("set both", "cpu=CORES", "cpu-limit=CORES")
	}
	if why := releaseplan.UnusedRestart(t, p); why != "" && m.RestartBytes > 0 {
		return refused.Because("%s", why).WithoutFlag("restart-above")
	}
	return nil
}

// currentCheck returns the health check that a process type has, or will probably have in the first release.
func currentCheck(st *cluster.State, app *cluster.App, t cluster.ProcessType) cluster.Check {
	if r, err := st.Release(app.Name, app.Current); err == nil {
		return r.Processes[t].Check
	}
	if check := app.Manual[t].Check; check != nil {
		return *check
	}
	if t == cluster.ProcessWeb {
		return cluster.Check{Kind: cluster.CheckTCP}
	}
	return cluster.Check{}
}

// adjustCheck applies a change to c. The result may be invalid.
func adjustCheck(c cluster.Check, change api.AdjustCheck) cluster.Check {
	switch {
	case change.Kind != nil:
		c.Kind = *change.Kind
	case change.Path != "":
		c.Kind = cluster.CheckHTTP
	}
	if c.Kind == cluster.CheckHTTP {
		c.Path = cmp.Or(change.Path, c.Path, "/")
	} else {
		c.Path = change.Path
	}
	if c.Kind != cluster.CheckCommand {
		c.Command = nil
	}
	c.Boot, c.Interval = cmp.Or(change.Boot, c.Boot), cmp.Or(change.Interval, c.Interval)
	c.Timeout, c.Failures = cmp.Or(change.Timeout, c.Timeout), cmp.Or(change.Failures, c.Failures)
	return c
}
