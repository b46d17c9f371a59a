package mesh

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"paas/cluster"
)

// assignmentsDelta turns one AssignmentSet into the next.
type assignmentsDelta struct {
	// Set has the new index and destroyed volumes, but only the assignments that are new or changed.
	Set AssignmentSet
	// Order lists all assignments if Reordered is set. Otherwise they are those of the previous set.
	Reordered bool                   `cbor:",omitempty"`
	Order     []cluster.AllocationID `cbor:",omitempty"`
	// Relinks update the assignments in which only the hosts of links changed.
	Relinks []relink `cbor:",omitempty"`
}

// relink replaces the hosts of links to one app.
type relink struct {
	Hosts []LinkHost
	Links []linkRef
}

// linkRef identifies an element of Assignment.Links.
type linkRef struct {
	_          struct{} `cbor:",toarray"`
	Assignment cluster.AllocationID
	Link       int
}

// byID indexes the assignments of s.
func (s *AssignmentSet) byID() map[cluster.AllocationID]*Assignment {
	all := make(map[cluster.AllocationID]*Assignment, len(s.Assignments))
	for i := range s.Assignments {
		all[s.Assignments[i].ID] = &s.Assignments[i]
	}
	return all
}

func (s *AssignmentSet) ids() []cluster.AllocationID {
	ids := make([]cluster.AllocationID, len(s.Assignments))
	for i := range s.Assignments {
		ids[i] = s.Assignments[i].ID
	}
	return ids
}

func diffAssignments(old, now *AssignmentSet) *assignmentsDelta {
	d, before := &assignmentsDelta{Set: *now}, old.byID()
	d.Set.Assignments = nil
	if ids := now.ids(); !slices.Equal(ids, old.ids()) {
		d.Reordered, d.Order = true, ids
	}
	for i := range now.Assignments {
		a := &now.Assignments[i]
		was := before[a.ID]
		if was == nil || !equalButForHosts(*was, a) {
			d.Set.Assignments = append(d.Set.Assignments, *a)
			continue
		}
		for j, l := range a.Links {
			if !slices.Equal(l.Hosts, was.Links[j].Hosts) {
				d.addRelink(linkRef{Assignment: a.ID, Link: j}, l.Hosts)
			}
		}
	}
	return d
}

// equalButForHosts reports whether two assignments differ at most in the hosts of their links.
func equalButForHosts(a Assignment, b *Assignment) bool {
	if len(a.Links) != len(b.Links) {
		return false
	}
	if len(a.Links) > 0 && &a.Links[0] != &b.Links[0] {
		a.Links = slices.Clone(a.Links)
		for i := range a.Links {
			a.Links[i].Hosts = b.Links[i].Hosts
		}
	}
	return reflect.DeepEqual(&a, b)
}

func (d *assignmentsDelta) addRelink(ref linkRef, hosts []LinkHost) {
	i := slices.IndexFunc(d.Relinks, func(r relink) bool { return slices.Equal(r.Hosts, hosts) })
	if i < 0 {
		i, d.Relinks = len(d.Relinks), append(d.Relinks, relink{Hosts: hosts})
	}
	d.Relinks[i].Links = append(d.Relinks[i].Links, ref)
}

// apply returns the set that follows old, which it does not modify.
func (d *assignmentsDelta) apply(old *AssignmentSet) (*AssignmentSet, error) {
	if old == nil {
		return nil, errors.New("a change of assignments came before the assignments")
	}
	order, before, changed := d.Order, old.byID(), d.Set.byID()
	if !d.Reordered {
		order = old.ids()
	}
	set := d.Set
	set.Assignments = nil
	for _, id := range order {
		a := changed[id]
		if a == nil {
			a = before[id]
		}
		if a == nil {
			return nil, fmt.Errorf("assignment %s is unknown", id)
		}
		set.Assignments = append(set.Assignments, *a)
	}
	after := set.byID()
	for _, r := range d.Relinks {
		for _, ref := range r.Links {
			a := after[ref.Assignment]
			if a == nil || ref.Link < 0 || ref.Link >= len(a.Links) {
				return nil, fmt.Errorf("link %d of assignment %s is unknown", ref.Link, ref.Assignment)
			}
			a.Links = slices.Clone(a.Links)
			a.Links[ref.Link].Hosts = r.Hosts
		}
	}
	return &set, nil
}
