package checklist

import (
	"paas/api"
	"paas/cluster"
	"paas/services"
)

// checkConnections applies if an app uses a database with a connection limit. It describes the first that is too small.
func checkConnections(st *cluster.State) *api.ChecklistItem {
	var item *api.ChecklistItem
	for app := range st.Apps() {
		d, limited := services.DemandOn(st, app.Name)
		switch {
		case !limited || st.Temporary(app) || d.Replicas+d.Pooled == 0:
		case d.Fits() && item == nil:
			item = done("all databases accept the connections of their apps, even during a deployment")
		case d.Fits():
		case item == nil || item.State == api.ChecklistDone:
			item = open(d.String(), "requests fail when a database refuses connections", d.Remedies()[0].Command, app.Name)
		default:
			item.Apps = append(item.Apps, app.Name)
		}
	}
	if item != nil && len(item.Apps) > 1 {
		item.Text += "; also too small: " + list(item.Apps[1:])
	}
	return item
}
