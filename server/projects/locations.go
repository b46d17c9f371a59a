package projects

import (
	"slices"

	"paas/api"
	"paas/cluster"
)

// locationOf returns where the volume of m belongs. A copy of a project gets an ordinary volume in place of an existing
// directory, although its file is that of the original.
func (p *pass) locationOf(s *service, m mount) (none cluster.VolumeLocation) {
	i := slices.IndexFunc(s.Mounts, func(o api.ServiceMount) bool { return o.Volume == m.Volume && o.Path == m.Path })
	if i < 0 {
		return none
	}
	at, app := s.Mounts[i].Location, p.app(s)
	if v, err := p.st.Volume(m.Owner, m.Volume); at.Path() == "" || err == nil && v.Location == at {
		return at
	}
	project, _ := p.st.Project(p.project.Name)
	switch copied := s.Original != nil || p.st.Temporary(app); {
	case at.Directory == "" && copied: // the clone has chosen the nodes for its data
		return none
	case at.Directory != "" && (copied || project.Parent != ""):
		p.note(s, "volumes", "", "this environment gets its own volume %s in place of the node's %s", m.Volume, at.Describe())
		return none
	}
	return at
}

// nodeForLocation returns the node of the service's other volumes if a new one has a location, or else "".
func (p *pass) nodeForLocation(s *service, at cluster.VolumeLocation) cluster.NodeID {
	if at.Path() == "" {
		return ""
	}
	for _, m := range s.mounts {
		if v, err := p.st.Volume(m.Owner, m.Volume); err == nil && v.Node != "" {
			return v.Node
		}
	}
	return ""
}

// checkLocation compares an existing volume with the location in the file. An apply moves no data.
func (p *pass) checkLocation(s *service, v *cluster.Volume, at cluster.VolumeLocation) error {
	switch {
	case at.Path() == "" || at == v.Location:
	case at.Directory != "" && v.Location.Directory == "": // a move or a recovery has copied the files
		p.note(s, "volumes", "to use the directory, declare a new volume with driver_opts",
			"volume %s stays on %s, in place of the node's %s", v.Name, v.Location.Describe(), at.Describe())
	case at.Directory != "":
		return cluster.Conflict("volume_location", "volume %s cannot become %s", v.Name, at.Describe()).
			Because("it exists, and uses %s", v.Location.Describe()).
			WithDetails("to keep its data, mount it by its name; to use the directory, declare a new volume with driver_opts",
				"paas help volumes")
	default:
		fix := cluster.NewFix("to move it", "paas volumes move %s --disk DIR -a %s", v.Name, v.App)
		p.noteWithFix(s, "volumes", fix, "volume %s stays on %s", v.Name, v.Location.Describe())
	}
	return nil
}

// checkDatabaseDisk is checkLocation for the volume of a managed database that exists.
func (p *pass) checkDatabaseDisk(s *service) error {
	app := p.app(s)
	v, err := p.st.Volume(app.Name, app.Service.Volume())
	if err != nil || app.Pair != nil { // the members of a pair swap their volumes, and cannot be moved
		return nil
	}
	return p.checkLocation(s, v, cluster.VolumeLocation{Disk: s.Database.Disk})
}
