package importer

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
	"paas/project/importer"
)

// dnsRecord is what a domain needs for the switch.
type dnsRecord struct {
	Host cluster.Hostname `json:"host"`
	// Record is as api.DomainInfo.Record, and "" if the name points here already.
	Record string `json:"record,omitempty"`
}

// records returns the custom domains of a project.
func (m *mover) records(ctx context.Context, p *api.ProjectInfo) (all []dnsRecord, err error) {
	for _, app := range p.Apps {
		if !slices.ContainsFunc(p.Domains, func(d cluster.Domain) bool { return d.App == app.Name }) {
			continue
		}
		domains, err := m.Client.Domains(ctx, app.Name)
		if err != nil {
			return nil, err
		}
		for _, d := range domains {
			if d.Default || slices.ContainsFunc(all, func(r dnsRecord) bool { return r.Host == d.Host }) {
				continue
			}
			r := dnsRecord{Host: d.Host}
			if d.DNS != api.DNSHere {
				r.Record = cmp.Or(d.Record, "an A record to the public address of a router")
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// signOfUse returns a reason to think that the project on paas has replaced the old one, or "".
func (m *mover) signOfUse(ctx context.Context, p *api.ProjectInfo) (string, error) {
	for _, w := range m.manifest.Workers {
		if app := appOf(p, w.Service); app != nil && app.Quantity(cluster.ProcessType(cmp.Or(w.Process, string(cluster.ProcessMain)))) > 0 {
			return cmp.Or(w.Process, w.Service) + " has replicas", nil
		}
	}
	records, err := m.records(ctx, p)
	if i := slices.IndexFunc(records, func(r dnsRecord) bool { return r.Record == "" }); i >= 0 {
		return string(records[i].Host) + " points here", nil
	}
	return "", err
}

// describeSwitch completes the result.
func (m *mover) describeSwitch(ctx context.Context) error {
	p, err := m.Client.Project(ctx, m.result.Project)
	if err != nil {
		return err
	}
	for _, app := range p.Apps {
		if app.Service == nil && app.Latest == 0 {
			m.result.Pushes = append(m.result.Pushes, app.Name)
		} else if app.Service == nil && !app.Private() {
			m.result.URLs[app.Project.Service] = app.URL
		}
	}
	m.result.Workers = m.manifest.Workers
	m.result.Complete = !slices.ContainsFunc(m.result.Copies, func(c copyResult) bool { return c.Changed })
	m.result.Records, err = m.records(ctx, p)
	return err
}

func (m *mover) printResult(o *display.Output) {
	r := m.result
	var rows [][]string
	for _, c := range r.Copies {
		verdict := "equal"
		if c.Changed {
			verdict = "changed during the copy"
		}
		rows = append(rows, []string{c.Service, c.Subject, c.Compared, verdict})
	}
	if len(rows) > 0 {
		o.Table([]string{"SERVICE", "DATA", "COPIED", "SOURCE"}, rows)
	}
	o.Done("project %s is on paas, and %s is unchanged", r.Project, m.manifest.Platform)
	for _, service := range slices.Sorted(maps.Keys(r.URLs)) {
		o.Printf("  %s: %s\n", service, r.URLs[service])
	}
	if !r.Complete {
		o.Warnf("the old platform is still writing, so this copy is good only as a rehearsal")
	}
	o.Printf("\nTo switch:\n")
	for i, step := range m.switchSteps() {
		o.Printf("  %d. %s\n", i+1, strings.ReplaceAll(step, "\n", "\n       "))
	}
}

func (m *mover) switchSteps() (steps []string) {
	r := m.result
	for _, app := range r.Pushes {
		steps = append(steps, "Push the code from its repository:\npaas git remote -a "+string(app)+"\ngit push paas main")
	}
	step := "Stop the workers and jobs on " + m.manifest.Platform + "."
	if len(r.Copies) > 0 {
		step = "Stop writes on " + m.manifest.Platform + ", including workers and jobs, and then copy the data for the last time:\n" +
			"paas import data " + display.ShellWord(m.dir)
	}
	steps = append(steps, step)
	step = "Change these DNS records:"
	if slices.ContainsFunc(r.Records, func(d dnsRecord) bool { return d.Record != "" }) {
		for _, d := range r.Records {
			step += "\n" + string(d.Host) + ": " + cmp.Or(d.Record, "it points here already")
		}
		steps = append(steps, step)
	}
	if len(r.Workers) > 0 {
		var counts []string
		for _, w := range r.Workers {
			counts = append(counts, cmp.Or(w.Process, w.Service)+" to "+strconv.Itoa(w.Replicas))
		}
		steps = append(steps, "In "+importer.ComposeFile+", set the replicas of "+strings.Join(counts, ", ")+", and apply it:\n"+
			"paas apply -f "+display.ShellWord(filepath.Join(m.dir, importer.ComposeFile)))
	}
	for _, app := range r.PausedJobs {
		steps = append(steps, "Resume the jobs:\npaas ps start -a "+string(app))
	}
	return steps
}
