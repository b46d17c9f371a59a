package cluster

import (
	"cmp"
	"slices"

	"paas/cluster/radix"
)

// TrafficOf returns the rules that routers apply to an app, or nil. A child has those of its permanent app, and a
// service of a review environment those of its original.
//
// An app adopts the rules of a release when its deployment ends, but the replicas get requests before that. So the
// restrictions of such a release apply early. A child also follows those of its parent's pending or failed release, and
// those of its own.
func (s *State) TrafficOf(a *App) (rules *TrafficRules) {
	if root := s.RootOf(a); root != nil {
		rules = root.Traffic
		if a.Child != nil {
			rules = rules.restrictedBy(s.PendingTraffic(root)).restrictedBy(s.trafficOfRelease(a.Name, a.Current))
		}
	}
	if original := s.OriginalOf(a); original != nil {
		rules = s.TrafficOf(original).restrictedBy(s.PendingTraffic(original)).restrictedBy(rules)
	} else if p := s.ProjectOf(a); p != nil && p.Review != nil {
		rules = s.strictestTraffic(p.Parent, rules)
	}
	if a.Latest == a.Current {
		return rules
	}
	if a.Current == 0 {
		rules = rules.restrictedBy(s.PendingTraffic(a))
	}
	for _, u := range s.Upstreams(a.Name) {
		if x, err := s.Allocation(u.Allocation); err == nil && x.Release > a.Current {
			rules = rules.restrictedBy(s.trafficOfRelease(a.Name, x.Release))
		}
	}
	return rules
}

// strictestTraffic returns the rules for a service that only a review environment has. It may be any of the parent's
// services under a new name, so it admits only the clients that all of them do. own may be nil.
func (s *State) strictestTraffic(parent ProjectName, own *TrafficRules) *TrafficRules {
	all := *cmp.Or(own, &TrafficRules{})
	for _, other := range s.MembersInOrder(parent) {
		rules := s.TrafficOf(other).restrictedBy(s.PendingTraffic(other))
		if rules == nil {
			continue
		}
		if rules.SignIn {
			all.SignIn, all.Except = true, nil
		}
		if rules.User != "" {
			all.User, all.PasswordHash = rules.User, rules.PasswordHash
		}
		all.Deny = unionOf(all.Deny, rules.Deny)
		all.addClientRules(rules)
		either := unionOf(all.Allow, rules.Allow)
		both := slices.DeleteFunc(slices.Clone(either), func(prefix string) bool {
			return len(all.Allow) > 0 && !PrefixesCover(all.Allow, []string{prefix}) ||
				len(rules.Allow) > 0 && !PrefixesCover(rules.Allow, []string{prefix})
		})
		all.Allow = both
		if len(both) == 0 && len(either) > 0 {
			return &TrafficRules{Deny: []string{"0.0.0.0/0", "::/0"}}
		}
	}
	if all.Empty() {
		return nil
	}
	return &all
}

// PendingTraffic returns the rules of an app's latest release if that is not live, or else nil.
func (s *State) PendingTraffic(a *App) *TrafficRules {
	if a.Latest == a.Current {
		return nil
	}
	return s.trafficOfRelease(a.Name, a.Latest)
}

func (s *State) trafficOfRelease(app AppName, v ReleaseVersion) *TrafficRules {
	if r, ok := radix.Get(s.releases, releaseKey(app, v)); ok {
		return r.Processes[ProcessWeb].Traffic
	}
	return nil
}

// restrictedBy returns t with the sign-in and the address lists of other, where t has none, and with the client rules of
// both. Both may be nil.
func (t *TrafficRules) restrictedBy(other *TrafficRules) *TrafficRules {
	if other == nil {
		return t
	}
	all := *cmp.Or(t, &TrafficRules{})
	if other.SignIn && !all.SignIn {
		all.SignIn, all.Except, t = true, other.Except, &all
	}
	if len(other.Allow) > 0 && len(all.Allow) == 0 {
		all.Allow, t = other.Allow, &all
	}
	if len(other.Deny) > 0 && len(all.Deny) == 0 {
		all.Deny, t = other.Deny, &all
	}
	if all.addClientRules(other) {
		t = &all
	}
	return t
}
