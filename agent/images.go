package agent

import (
	"errors"

	"paas/agent/images"
	"paas/api/mesh"
	"paas/cluster"
)

// endpoint returns the registry from which this host's Docker pulls images.
func (a *Agent) endpoint() cluster.RegistryEndpoint {
	switch {
	case a.config.Registry != nil:
		return a.config.Registry()
	case a.mirror != nil:
		return a.mirror.Endpoint()
	}
	return cluster.RegistryEndpoint{}
}

// openMirror opens the image mirror, on its previous port if possible.
func (a *Agent) openMirror() error {
	kept, err := a.memory.registry()
	if err != nil {
		a.log.Warn("saved image mirror port is lost, choosing another", "err", err)
		kept = nil
	}
	source := mesh.NewImageSource(a.dialer.Transport(mesh.ALPNPeer, serverDialTime), func() []cluster.NodeID {
		var all []cluster.NodeID
		for _, m := range a.hosts.nearest(a.config.Zone) {
			all = append(all, m.ID)
		}
		return all
	})
	if a.mirror, err = images.OpenMirror(kept, source, a.log); err != nil {
		return err
	}
	if kept == nil || *kept != a.mirror.Endpoint() {
		err = a.memory.saveRegistry(a.mirror.Endpoint())
	}
	if err != nil {
		return errors.Join(err, a.closeMirror())
	}
	return nil
}

// closeMirror closes the mirror of an agent that never ran.
func (a *Agent) closeMirror() error {
	if a.mirror == nil {
		return nil
	}
	return a.mirror.Close()
}

// openRetention sets up the removal of unused images. Servers do that themselves on their hosts.
func (a *Agent) openRetention() {
	known, err := a.memory.spared()
	if err != nil {
		a.log.Warn("saved ages of unused images are lost, starting from now", "err", err)
		known = images.Unused{}
	}
	a.retention = images.NewRetention(images.RetentionConfig{
		Images: a.runtime.Images, Containers: a.runtime.Containers, Mirror: a.mirror.Endpoint().Address,
		Assigned: a.reconciler.Images, Pins: a.pins, Space: a.space.engineSpace, SpaceChanged: a.space.filled,
		Known: known, Save: a.memory.saveSpares, Logger: a.log,
	})
}
