package server

import (
	"strconv"

	"paas/cluster"
	"paas/server/auth"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/jobs"
	"paas/server/ports"
	"paas/server/projects"
	"paas/server/tasks"
)

// composeProjects builds Compose projects, and the features that they use: jobs, public TCP ports and tasks.
func (s *Server) composeProjects(c Config, deployer *deploy.Deployer) []control.Part {
	scheduled := jobs.New(s.Plane, deployer)
	public := ports.New(s.Plane, ports.Config{Routers: s.fleet.RouterStatuses, Routes: s.fleet.Assigner().Routes,
		Own: func() []string {
			return []string{s.listener.Addr().String(), c.SSH, s.Registry().Address,
				":" + strconv.Itoa(c.PublicHTTP), ":" + strconv.Itoa(c.PublicHTTPS)}
		}})
	manager := projects.New(s.Plane, projects.Config{Deployer: deployer, Databases: s.data, Jobs: scheduled,
		CheckPort: public.CheckOwn, URL: func(host cluster.Hostname) string { return s.WebPorts().URL(host) }})
	background := tasks.New(s.Plane, tasks.Config{Actor: auth.ActorOf})
	return []control.Part{scheduled.Part(), public.Part(), manager.Part(), background.Part()}
}
