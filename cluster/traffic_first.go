package cluster

import "cmp"

// withFirstAddressLists returns rules with the address lists of an app's first deployment. The app adopts them when that
// deployment ends, and would be open to all until then.
func (s *State) withFirstAddressLists(a *App, rules *TrafficRules) *TrafficRules {
	if a.Current != 0 || a.Latest == 0 {
		return rules
	}
	r, err := s.Release(a.Name, a.Latest)
	if err != nil || r.Processes[ProcessWeb].Traffic == nil {
		return rules
	}
	first, all := r.Processes[ProcessWeb].Traffic, *cmp.Or(rules, &TrafficRules{})
	if len(first.Allow) > 0 && len(all.Allow) == 0 {
		all.Allow, rules = first.Allow, &all
	}
	if len(first.Deny) > 0 && len(all.Deny) == 0 {
		all.Deny, rules = first.Deny, &all
	}
	return rules
}
