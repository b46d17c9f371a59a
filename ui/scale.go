package ui

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
)

type scalePage struct {
	App           *api.AppInfo
	Heading, Line string
	Types         []scaledProcess
}

// scaledProcess is a process type with how many replicas it has and may have.
type scaledProcess struct {
	Type     cluster.ProcessType
	Quantity int
	Size     string
	Room     string // "" if the visitor may not see the nodes
	Max      int    // of the slider
	Fits     string // per cent of the slider
	Now      string
	Auto     *api.AutoscaleInfo // nil if scaled manually
	Stopped  bool               // Quantity replicas start when it is resumed
}

func showScale(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	var list *api.ProcessList
	var auto []api.AutoscaleInfo
	var nodes []api.NodeInfo
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { list, err = v.api.Processes(ctx, a.Name); return err })
	g.Go(func() (err error) { auto, err = v.api.Autoscales(ctx, a.Name); return err })
	g.Go(func() (err error) { nodes, err = v.api.Nodes(ctx); return ignoreForbidden(err) })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := &scalePage{App: a, Heading: "Nothing to scale yet", Line: "The first release defines the process types."}
	for _, t := range slices.Sorted(maps.Keys(list.Processes)) {
		if t == cluster.ProcessRelease || list.Processes[t].Job != nil {
			continue
		}
		p.Types = append(p.Types, scaledOf(t, list.Processes[t], auto, nodes))
	}
	if len(p.Types) > 0 {
		p.Heading, p.Line = capital(replicas(a.Wanted)),
			"Changes take effect immediately, with no downtime."
		if !v.may("scale", a.Name) {
			p.Line = v.requiredRole("scale") + " can change this."
		}
	}
	page := v.appView(a, "scale", "Scale", "/scale")
	page.Command, page.Request, page.Body = "paas ps -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/processes", p
	return page, nil
}

func scaledOf(t cluster.ProcessType, info api.ProcessInfo, auto []api.AutoscaleInfo, nodes []api.NodeInfo) scaledProcess {
	s := scaledProcess{Type: t, Quantity: info.Quantity, Stopped: info.Stopped, Size: size(info.MemoryBytes) + " of memory each"}
	if r := info.ReservedBytes; r > 0 && r != info.MemoryBytes {
		s.Size = fmt.Sprintf("up to %s of memory each, %s reserved", size(info.MemoryBytes), size(r))
	}
	for i := range auto {
		if auto[i].Type == t {
			s.Auto = &auto[i]
		}
	}
	room := roomFor(&info.Process, nodes)
	s.Max = min(cluster.MaxReplicas, max(10, 2*info.Quantity, min(info.Quantity+room, 50)))
	if len(nodes) > 0 {
		s.Room = fmt.Sprintf("The cluster has capacity for %d more.", room)
		if room == 0 {
			s.Room = "No capacity for more replicas: all nodes are full."
		}
		s.Fits = coordinate(min(100, float64(info.Quantity+room)/float64(s.Max)*100)) + "%"
	}
	s.Now = coordinate(float64(info.Quantity)/float64(s.Max)*100) + "%"
	return s
}

// roomFor counts the further replicas of a process that fit into the memory of all nodes.
func roomFor(p *cluster.Process, nodes []api.NodeInfo) int {
	need, room := max(p.MemoryBytes, 1), 0
	if p.ReservedBytes > 0 {
		need = p.ReservedBytes
	}
	for i := range nodes {
		if n := &nodes[i]; n.Schedulable() && p.RefusedBy(&n.Node) == nil {
			room += int(max(0, n.MemoryBytes-n.ReservedBytes) / need)
		}
	}
	return room
}

func scale(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	n, err := strconv.Atoi(v.request.PostFormValue("quantity"))
	if err != nil {
		return "", cluster.Invalid("quantity", "nothing was changed").Because("the replica count must be a number")
	}
	_, err = v.api.Scale(ctx, app,
		api.Scale{Changes: []api.ScaleChange{{Type: cluster.ProcessType(v.request.PostFormValue("type")), Quantity: n}}})
	return fmt.Sprintf("/apps/%s/scale", app), err
}

func autoscale(ctx context.Context, v *visit) (string, error) {
	app, t := cluster.AppName(v.request.PathValue("app")), cluster.ProcessType(v.request.PostFormValue("type"))
	to := fmt.Sprintf("/apps/%s/scale", app)
	if v.request.PostFormValue("on") == "" {
		return to, v.api.EndAutoscale(ctx, app, t)
	}
	policy := cluster.Autoscale{}
	for name, field := range map[string]*int{"min": &policy.Min, "max": &policy.Max, "cpu": &policy.CPUPercent} {
		n, err := strconv.Atoi(v.request.PostFormValue(name))
		if err != nil {
			return "", cluster.Invalid(name, "autoscaling was not changed").Because("%s must be a number", name)
		}
		*field = n
	}
	_, err := v.api.SetAutoscale(ctx, app, t, policy)
	return to, err
}

func askRestart(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	at := "/apps/" + string(a.Name)
	return confirm(v.appView(a, "", "Restart", ""),
		&confirmation{Question: "Restart " + string(a.Name) + "?",
			Text:   []string{itsReplicas(a.Wanted, "is replaced", "are replaced one at a time") + ", with no downtime."},
			Action: at + "/restart", Button: "Restart", Keep: "Cancel", Back: at}, "paas restart -a "+string(a.Name)), nil
}

func restart(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	return "/apps/" + string(app), v.api.Restart(ctx, app, api.Restart{})
}

// stopped reports whether an app has no replicas because it was stopped.
func stopped(a *api.AppInfo) bool { return a.Current != 0 && a.Wanted == 0 && len(a.Stopped) > 0 }

// paused lists the process types that were stopped while others of the app run.
func paused(a *api.AppInfo) (types []string) {
	for _, t := range a.Stopped {
		if a.Wanted > 0 && a.Scaled(t) > 0 {
			types = append(types, string(t))
		}
	}
	return types
}

// typeInForm returns the process type in the form or URL, and the page that has the form. Without a type, the action
// applies to the whole app.
func (v *visit) typeInForm() (types []cluster.ProcessType, page string) {
	at := "/apps/" + string(v.appInPath())
	if t := v.request.FormValue("type"); t != "" {
		return []cluster.ProcessType{cluster.ProcessType(t)}, at + "/scale"
	}
	return nil, at
}

func askStop(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	types, back := v.typeInForm()
	c := &confirmation{Question: fmt.Sprintf("Stop %s?", a.Name), Action: fmt.Sprintf("/apps/%s/stop", a.Name),
		Button: "Stop", Keep: "Cancel", Back: back,
		Text: []string{itsReplicas(a.Wanted, "stops", "stop") + ". Starting it again restores the replica count."}}
	command := "paas ps stop"
	visitors := true
	for _, t := range types {
		c.Question, c.Fields = fmt.Sprintf("Stop %s of %s?", t, a.Name), map[string]string{"type": string(t)}
		c.Text[0] = itsReplicas(a.Quantity(t), "stops", "stop") + ". Starting it again restores the replica count."
		command += " " + string(t)
		visitors = t == cluster.ProcessWeb
	}
	if visitors {
		c.Text = append(c.Text, "Until then, visitors see a page saying that the site is stopped.")
	}
	return confirm(v.appView(a, "", "Stop", ""), c, command+" -a "+string(a.Name)), nil
}

func stop(ctx context.Context, v *visit) (string, error) {
	types, back := v.typeInForm()
	_, err := v.api.Stop(ctx, v.appInPath(), api.Stop{Types: types})
	return back, err
}

// start waits briefly for the replicas, because the app would look broken before they exist.
func start(ctx context.Context, v *visit) (string, error) {
	types, back := v.typeInForm()
	if _, err := v.api.Stop(ctx, v.appInPath(), api.Stop{Types: types, Start: true}); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, changeWait)
	defer cancel()
	_ = v.api.Settle(ctx, v.appInPath(), types, func(api.Progress) {}) // the page shows the progress
	return back, nil
}
