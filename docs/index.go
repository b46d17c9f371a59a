package docs

import (
	"slices"
	"strings"
)

// Group is a part of the table of contents.
type Group struct {
	Title string
	Pages []Section
}

// Index returns every page once, in the order in which a new user needs them. Pages without a group come last, as the
// reference.
func Index() (all []Group) {
	rest := All()
	for _, g := range []struct{ title, pages string }{
		{"Get started", "tutorial concepts install dashboard production"},
		{"Move in", "moving from-heroku from-coolify from-dokploy from-dokku from-caprover from-kamal from-compose"},
		{"Deploy", "deploying rehearsals builds build-nodes static-sites environment-variables processes scaling apps"},
		{"Automate", "projects compose sources github-app pipelines review-apps jobs ci terraform agents"},
		{"Networking", "domains-and-tls router cache private-networking"},
		{"Data", "databases volumes backups"},
		{"Operate", "logs-and-metrics alerts users cluster settings tunnels upgrading security troubleshooting"},
	} {
		next := Group{Title: g.title}
		for name := range strings.FieldsSeq(g.pages) {
			if i := slices.IndexFunc(rest, func(s Section) bool { return s.Ref == name+".md" }); i >= 0 {
				next.Pages = append(next.Pages, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
		all = append(all, next)
	}
	return append(all, Group{"Reference", rest})
}
