package agent

import (
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/router"
	"paas/router/certs"
)

// configureRouter applies the cluster settings. Only a user turns ACME off: an older server without the flags sends no
// settings either.
func (a *Agent) configureRouter(w mesh.Welcome) {
	if w.ACME.Directory != "" || w.ACMEChosen || a.router.ACME().Directory == "" {
		a.router.SetACME(certs.ACMEConfig{Directory: w.ACME.Directory, Email: w.ACME.Email, CA: w.ACME.CA,
			KeyID: w.ACME.KeyID, MACKey: w.ACME.MACKey.Reveal(), Resolver: w.ACME.Resolver, Cluster: w.Cluster, Profile: w.ACME.Profile,
			Second: certs.FallbackCA{Directory: w.ACME.Second.Directory, KeyID: w.ACME.Second.KeyID, MACKey: w.ACME.Second.MACKey.Reveal()}})
	}
	ranges, err := router.ParseProxies(setting.Split(w.Proxies))
	if err != nil {
		a.log.Error("trusted proxies not changed; upgrade this node", "err", err)
		return
	}
	a.router.SetProxies(router.ClusterProxies{Ranges: ranges, Exclusive: w.ProxiesChosen})
}

// ACME returns the ACME settings of this node's router, which keeps them across restarts.
func (a *Agent) ACME() mesh.ACMESettings {
	if a.router == nil {
		return mesh.ACMESettings{}
	}
	c := a.router.ACME()
	return mesh.ACMESettings{Directory: c.Directory, Email: c.Email, CA: c.CA, KeyID: c.KeyID,
		MACKey: cluster.Redacted(c.MACKey), Profile: c.Profile, Resolver: c.Resolver,
		Second: mesh.ACMEAuthority{Directory: c.Second.Directory, KeyID: c.Second.KeyID, MACKey: cluster.Redacted(c.Second.MACKey)}}
}
