package cluster

import (
	"cmp"
	"net/netip"
	"slices"
)

// FileTraffic returns the rules that the paas.toml or the Compose file of an app's current release states, or nil.
func (s *State) FileTraffic(a *App) *TrafficRules { return s.trafficOfRelease(a.Name, a.Current) }

// CommandTraffic returns the rules of an app that were set by command. That includes sign-in which a file has turned on and
// no longer states, because only a command turns it off.
func (s *State) CommandTraffic(a *App) TrafficRules {
	all := *cmp.Or(a.Traffic, &TrafficRules{})
	if a.OwnTraffic == nil {
		return all
	}
	own := *a.OwnTraffic
	own.User, own.PasswordHash = all.User, all.PasswordHash
	if !s.FileTraffic(a).RequiresSignIn() {
		own.SignIn, own.Except = all.SignIn, all.Except
	}
	return own
}

// WithFile combines t, the rules that were set by command, with those of a file, which may be nil. The file decides the
// settings that it states, but never admits a client that t refuses, or logs more of its address.
func (t TrafficRules) WithFile(file *TrafficRules) TrafficRules {
	if file == nil {
		return t
	}
	all, access := t.With(TrafficRules{}, *file), t.restrictedBy(file)
	all.User, all.PasswordHash, all.SignIn, all.Except, all.Allow = t.User, t.PasswordHash, access.SignIn, access.Except, access.Allow
	all.Headers, all.LogAddress = MergeHeaders(t.Headers, file.Headers), access.LogAddress
	for _, l := range Denylists() {
		*l.Entries(&all) = unionOf(*l.Entries(&t), *l.Entries(file))
	}
	return all
}

// AfterCommand returns t, the rules that were set by command, once another command has changed the app's combined rules from
// was to now. Entries of lists that it has left alone still belong to the file.
func (t TrafficRules) AfterCommand(was, now TrafficRules) TrafficRules {
	next := t.With(was, now)
	update := func(list func(*TrafficRules) *[]string) {
		if before, after := *list(&was), *list(&now); !slices.Equal(before, after) {
			*list(&next) = ownEntries(*list(&t), before, after)
		}
	}
	for _, l := range Denylists() {
		update(l.Entries)
	}
	update(func(t *TrafficRules) *[]string { return &t.Headers })
	if t.SignIn || was.SignIn != now.SignIn || !slices.Equal(was.Except, now.Except) {
		next.SignIn, next.Except = now.SignIn, now.Except
	}
	return next
}

// ownEntries returns the entries of a list that belong to commands, once the combined list has changed from was to now.
func ownEntries(own, was, now []string) (kept []string) {
	for _, entry := range now {
		if slices.Contains(own, entry) || !slices.Contains(was, entry) {
			kept = append(kept, entry)
		}
	}
	return kept
}

func unionOf(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// PrefixesCover reports whether each address or CIDR range of inner is within one of outer.
func PrefixesCover(outer, inner []string) bool {
	var ranges []netip.Prefix
	for _, word := range outer {
		p, _ := ParsePrefix("", word) // an invalid prefix contains nothing
		ranges = append(ranges, p)
	}
	return !slices.ContainsFunc(inner, func(word string) bool {
		p, _ := ParsePrefix("", word)
		return !slices.ContainsFunc(ranges, func(o netip.Prefix) bool { return o.Bits() <= p.Bits() && o.Contains(p.Addr()) })
	})
}
