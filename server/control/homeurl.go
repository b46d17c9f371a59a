package control

import "paas/cluster"

// HomeURL returns the HTTPS URL of the cluster's domain, where routers serve the API and the dashboard.
func (p *Plane) HomeURL(st *cluster.State) string {
	return p.config.WebPorts.SecureURL(st.Settings().Domain)
}
