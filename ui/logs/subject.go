package logs

import (
	"context"
	"slices"
	"strings"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/ui/web"
)

// appsOf returns the apps whose logs the page of an app or a project shows. It never returns none, which would select all.
func appsOf(subject web.Subject, s Search) (all []cluster.AppName, err error) {
	if subject.Project == nil {
		return []cluster.AppName{subject.Unit.App}, nil
	}
	for _, a := range subject.Project.Apps {
		all = append(all, a.Name)
	}
	switch only := cluster.AppName(s.App); {
	case all == nil:
		return nil, cluster.Invalid("project", "there are no logs").Because("the project has no services yet")
	case slices.Contains(all, only):
		return []cluster.AppName{only}, nil
	case only != "":
		return nil, cluster.Invalid("project", "the project has no app %s", cluster.Quote(s.App))
	}
	return all, nil
}

// requestOf returns the search in the URL of a download or a stream.
func requestOf(ctx context.Context, v *web.Visit, s Search, last int) (q logline.Search, err error) {
	subject := web.Subject{Unit: v.Unit()}
	if subject.Unit.Project != "" {
		if subject, err = v.Subject(ctx); err != nil {
			return q, err
		}
	}
	apps, err := appsOf(subject, s)
	if err != nil {
		return q, err
	}
	return s.Request(apps, v.Now, last)
}

// labelled returns a line of q with its app. If q has several, the name of the replica tells them apart.
func labelled(l mesh.LogLine, q logline.Search, project cluster.ProjectName) mesh.LogLine {
	if len(q.Apps) == 1 {
		l.App = q.Apps[0]
	} else if l.App != "" {
		l.Instance = strings.TrimSpace(strings.TrimPrefix(string(l.App), string(project)+"-") + " " + l.Instance)
	}
	return l
}
