package compose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/builder/schema"
	"paas/cluster"
)

// process writes the declaration of a service, with each value that differs from the default of a Compose service.
func (x *writer) process(s api.ProjectService, m, ext *mapping) {
	d := s.Declaration
	t := d.Type()
	p := d.Processes[t]
	if p.KeepEntrypoint {
		m.set("command", p.Command)
	} else {
		m.set("entrypoint", p.Command)
	}
	if t == cluster.ProcessWeb {
		m.put("ports", []string{fmt.Sprint(p.Port)})
		if !isWebPort(fmt.Sprint(p.Port)) ||
			slices.ContainsFunc(s.Ports, func(o cluster.PublicPort) bool { return o.Target == p.Port }) {
			ext.put("public", true).put("port", p.Port)
		}
	} else {
		ext.put("public", false).set("port", p.Port)
	}
	writeContainer(*cmp.Or(p.Container, &cluster.Container{}), m)
	if p.StopGrace != cluster.DefaultStopGrace {
		m.set("stop_grace_period", p.StopGrace)
	}
	m.put("deploy", writeDeploy(s, p))
	if p.Job != nil {
		writeJob(d.Once, p.Job, m, ext)
	} else {
		writeCheck(p.Check, m, ext)
		if t != cluster.ProcessWeb {
			m.put("restart", string(cmp.Or(p.Container.RestartPolicy(), cluster.RestartAlways)))
		}
	}
	ext.set("protocol", schema.Find(schema.Process(), "protocol").Export(p)) // first, as in earlier exports
	ext.export(schema.Process(), p, composeKeys+" protocol").set("autoscale", autoscale(s, t)).
		set("traffic", writeTraffic(p.Traffic)).set("release", d.Processes[cluster.ProcessRelease].Command)
	writeRollout(d, ext)
}

func bytesText(bytes int64) string {
	if bytes%(1<<20) == 0 {
		return fmt.Sprint(bytes>>20, "M")
	}
	return fmt.Sprint(bytes)
}

func writeDeploy(s api.ProjectService, p cluster.Process) *mapping {
	deploy, reserved := newMapping(), newMapping()
	if n, ok := s.Replicas[s.Declaration.Type()]; ok {
		deploy.put("replicas", n)
	}
	if bytes := cmp.Or(p.ReservedBytes, p.MemoryBytes); bytes != cluster.ServiceReservedBytes {
		reserved.put("memory", bytesText(bytes))
	}
	if p.CPUReserved {
		reserved.put("cpus", fmt.Sprint(float64(p.CPUMilli)/1000))
	}
	limits := newMapping().put("memory", bytesText(p.MemoryBytes)).set("pids", cmp.Or(p.Container, &cluster.Container{}).Pids)
	return deploy.put("resources", newMapping().put("limits", limits).set("reservations", reserved))
}

func writeContainer(c cluster.Container, m *mapping) {
	var tmpfs []any
	for _, t := range c.Tmpfs {
		if t.SizeBytes == 0 {
			tmpfs = append(tmpfs, t.Path)
		} else {
			tmpfs = append(tmpfs, t.Path+":size="+bytesText(t.SizeBytes))
		}
	}
	without := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return slices.Contains(b, name) })
	}
	m.set("init", !c.NoInit).set("user", c.User).set("group_add", c.Groups).set("working_dir", c.WorkingDir).set("hostname", c.Hostname).
		set("tmpfs", tmpfs).set("ulimits", newMapping().set("nofile", c.OpenFiles)).set("stop_signal", c.StopSignal).set("tty", c.TTY).
		set("read_only", c.ReadOnly).set("extra_hosts", c.ExtraHosts).
		set("cap_add", without(c.Capabilities, dockerCapabilities)).set("cap_drop", without(dockerCapabilities, c.Capabilities))
	if c.ShmBytes != 0 {
		m.put("shm_size", bytesText(c.ShmBytes))
	}
}

func writeCheck(c cluster.Check, m, ext *mapping) {
	check := newMapping()
	switch c.Kind {
	case cluster.CheckCommand:
		m.put("healthcheck", newMapping().put("test", append([]string{"CMD"}, c.Command...)).set("interval", c.Interval).
			put("timeout", cmp.Or(c.Timeout, cluster.DefaultCheckTimeout)).set("retries", c.Failures))
		check.export(schema.Check(), c, "kind boot path interval timeout failures")
	case cluster.CheckImage:
		check.export(schema.Check(), c, "kind boot path")
	default:
		check.put("kind", c.Kind.String()).export(schema.Check(), c, "kind boot")
	}
	if boot := cmp.Or(c.Boot, cluster.DefaultBootLimit); boot != cluster.ServiceBootLimit && c.Kind != cluster.CheckNone {
		check.put("boot", boot)
	}
	ext.set("check", check)
}

func writeJob(once bool, j *cluster.Job, m, ext *mapping) {
	switch {
	case once:
		m.put("restart", "no")
		ext.put("schedule", onceSchedule)
	case j.Cron == "":
		ext.put("schedule", manualSchedule)
	default:
		ext.put("schedule", newMapping().export(schema.Schedule(), *j, ""))
	}
	if j.Timeout != cluster.DefaultJobTimeout {
		ext.put("timeout", j.Timeout)
	}
}

func writeTraffic(t *cluster.TrafficRules) *mapping {
	m := newMapping()
	if t == nil {
		return m
	}
	m.export(schema.Traffic(), *t, "sticky rate cache max_body sign_in").put("sticky", t.Sticky)
	if t.Rate.Requests != 0 {
		m.put("rate", t.Rate.String())
	}
	if t.Cached || t.Uncached {
		m.put("cache", t.Cached)
	}
	if t.SignIn {
		m.put("sign_in", true)
	}
	return m.set("max_body", t.HTTPSetting("max-body"))
}

func writeRollout(d *cluster.Declaration, ext *mapping) {
	r := d.Rollout
	ext.export(schema.Deploy(), r, "deadline")
	_, implied := (&cluster.Declaration{Processes: withBoot(d)}).Resolve(cluster.Process{}, 0)
	if deadline := cmp.Or(r.Deadline, cluster.DefaultProgress); deadline != cmp.Or(implied.Deadline, cluster.DefaultProgress) {
		ext.put("deadline", deadline)
	}
	if d.Canary != nil {
		ext.put("canary", fmt.Sprint(d.Canary.Percent, "%")).set("canary_time", d.Canary.Time)
	}
}

// withBoot returns the service's process with the boot limit that writeCheck states.
func withBoot(d *cluster.Declaration) map[cluster.ProcessType]cluster.Process {
	p := d.Processes[d.Type()]
	p.Check.Boot = cmp.Or(p.Check.Boot, cluster.DefaultBootLimit)
	if p.Check.Kind == cluster.CheckNone {
		p.Check.Boot = time.Duration(0)
	}
	return map[cluster.ProcessType]cluster.Process{d.Type(): p}
}
