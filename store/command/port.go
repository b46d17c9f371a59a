package command

import "paas/cluster"

// SetPorts replaces the public TCP ports of an app.
type SetPorts struct {
	By
	App   cluster.AppName
	Ports []cluster.PublicPort
}

func (c SetPorts) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	app.Ports = c.Ports
	d.PutApp(app)
	return Outcome{}, nil
}
