package projects

import (
	"cmp"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
)

// node is a box of the graph.
type node struct {
	// ID is unique on the page. Kind is "domain", "service", "outside" or "volume".
	ID, Kind, Name, Address string
	Condition               health.Condition
	Status                  string
	X, Y                    int
	// Badge is the engine or the build method of a service, and Volumes are drawn inside its box.
	Badge   string
	Volumes []*node
	// next are the nodes that this one uses.
	next []*node
}

// graphOf draws domains to their services, and services to the apps that they use.
func graphOf(f *facts) graph {
	var domains, services []*node
	byApp, byService := map[cluster.AppName]*node{}, map[string]*node{}
	for i := range f.Apps {
		a := &f.Apps[i]
		n := serviceNode(a)
		services, byApp[a.Name], byService[a.Project.Service] = append(services, n), n, n
		domains = append(domains, domainNodes(f, i, n)...)
	}
	for i, a := range f.Apps {
		n := services[i]
		for _, name := range a.Project.DependsOn {
			n.use(byService[name])
		}
		for _, l := range a.Links {
			to := byApp[l.To]
			if to == nil { // the user may not see it, so it has no address
				to = &node{ID: "app-" + string(l.To), Kind: "outside", Name: string(l.To), Status: "linked app"}
				byApp[l.To] = to
			}
			if to.Kind == "outside" || l.Variable != "" || a.Project.Adopted { // a file links each service to all others
				n.use(to)
			}
		}
	}
	for _, v := range f.Volumes {
		n := volumeNode(v, slices.Concat(f.volumes...))
		byApp[v.App].mount(n)
		for _, guest := range v.Shared {
			byApp[guest.Guest].mount(n)
		}
	}
	slices.Reverse(services) // they are in the order of their releases, in which those that others use come first
	return layOut(domains, services)
}

// mount adds a volume. n may be nil.
func (n *node) mount(volume *node) {
	if n != nil && !slices.Contains(n.Volumes, volume) {
		n.Volumes = append(n.Volumes, volume)
	}
}

// Height returns the height of the box.
func (n *node) Height() int { return boxHeight + volumeHeight*len(n.Volumes) }

// Uses returns the names of the nodes that its edges lead to.
func (n *node) Uses() (names []string) {
	for _, to := range n.next {
		names = append(names, to.Name)
	}
	return names
}

// use adds an edge. to may be nil.
func (n *node) use(to *node) {
	if to != nil && to != n && !slices.Contains(n.next, to) {
		n.next = append(n.next, to)
	}
}

func serviceNode(a *api.AppInfo) *node {
	s := health.Of(a)
	n := &node{ID: "app-" + string(a.Name), Kind: "service", Name: a.Project.Service, Address: "/apps/" + string(a.Name),
		Condition: s.Condition, Status: cmp.Or(s.Note, s.Condition.Word()), Badge: kindOf(a)}
	if a.Service != nil {
		n.Status += fmt.Sprintf(" · %s %s", a.Service.Kind, a.Service.Version)
	} else if a.Current != 0 {
		n.Status += fmt.Sprintf(" · %s · %d/%d", a.Current, a.Healthy, a.Wanted)
	}
	return n
}

// domainNodes returns the custom domains of app i, or else its default one.
func domainNodes(f *facts, i int, service *node) (all []*node) {
	a := &f.Apps[i]
	add := func(name string) *node {
		n := &node{ID: "domain-" + name, Kind: "domain", Name: name, Address: service.Address + "/domains",
			Condition: health.Healthy, Status: "serving", next: []*node{service}}
		switch {
		case a.Healthy > 0:
		case a.Wanted == 0:
			n.Condition, n.Status = health.Off, "no replicas"
		default:
			n.Condition, n.Status = service.Condition, "no healthy replica"
		}
		all = append(all, n)
		return n
	}
	for _, d := range f.Domains {
		if d.App != a.Name {
			continue
		}
		n := add(d.HostPath())
		if to := d.RedirectTarget(); to != "" {
			n.Condition, n.Status = health.Healthy, "redirects to "+to
		}
		if j := slices.IndexFunc(f.domains[i], func(x api.DomainInfo) bool { return x.HostPath() == n.Name }); j >= 0 {
			n.showSetup(&f.domains[i][j])
		}
		if d.Path != "" { // it would be cut off after the host
			n.Name, n.Status = string(d.Host), d.Path+" · "+n.Status
		}
	}
	if host := publicHost(a); all == nil && host != "" {
		add(host)
	}
	return all
}

// showSetup replaces the status of a domain that lacks its DNS record or its certificate.
func (n *node) showSetup(d *api.DomainInfo) {
	switch {
	case d.Record != "":
		n.Condition, n.Status = health.Degraded, "needs a DNS record"
	case d.Missing != "" || d.LastError != "":
		n.Condition, n.Status = health.Degraded, "certificate not issued"
	case d.Pending:
		n.Condition, n.Status = health.Changing, "ordering a certificate"
	}
}

func volumeNode(v cluster.Volume, details []api.VolumeInfo) *node {
	n := &node{ID: fmt.Sprintf("volume-%s-%s", v.App, v.Name), Kind: "volume", Name: string(v.Name),
		Address: "/apps/" + string(v.App) + "/volumes", Condition: health.Off, Status: "attached"}
	var info api.VolumeInfo
	if i := slices.IndexFunc(details, func(x api.VolumeInfo) bool { return x.App == v.App && x.Name == v.Name }); i >= 0 {
		info = details[i]
	}
	switch {
	case info.Missing:
		n.Condition, n.Status = health.Broken, "data missing"
	case info.NodeGone || info.NodeDown:
		n.Condition, n.Status = health.Broken, "node down"
	case info.Restoring:
		n.Condition, n.Status = health.Changing, "restoring"
	case info.UsedBy != "":
		n.Condition, n.Status = health.Healthy, "in use"
	case v.Process == "":
		n.Status = "not attached"
	}
	if info.Service { // its name repeats the engine
		n.Name = "data"
	}
	return n
}
