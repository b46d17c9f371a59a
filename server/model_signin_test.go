package server

import (
	"fmt"

	"paas/api"
	"paas/cluster"
)

func (m *model) setSignIn(app cluster.AppName, n int) error {
	m.ask(app, "sign-in")
	return errorOf(m.client().ChangeTraffic(m.ctx(), app, api.ChangeTraffic{SignIn: new(n%4 != 0)}))
}

// observeSignIn records the keys that routers have. No two apps share one, and a review app is protected like its parent.
func (m *model) observeSignIn() error {
	st, owners := m.leader().server.Store.State(), map[string]cluster.AppName{}
	for _, rt := range m.leader().server.fleet.Assigner().Routes(st).Table().Routes {
		root := st.RootOf(st.LookupApp(rt.App))
		if root != nil && root.Traffic.RequiresSignIn() != (rt.SignIn != nil) {
			return fmt.Errorf("the sign-in of %s differs from the rule of %s", rt.Host, root.Name)
		}
		if rt.SignIn == nil {
			continue
		}
		key := fmt.Sprintf("%x", rt.SignIn.Key)
		if other, used := owners[key]; used && other != rt.App {
			return fmt.Errorf("%s and %s have the same sign-in key", other, rt.App)
		}
		if owners[key] = rt.App; root.Name == rt.App {
			m.facts[m.label(rt.App)+" sign-in"] = key
		}
	}
	return nil
}
