package mesh

import (
	"bytes"
	"fmt"
	"log/slog"
	"reflect"
	"testing"

	"paas/cluster"
	"paas/cluster/routeset"
)

func newEncoder(h Hello) *Encoder {
	return NewSessionServer(SessionServerConfig{Logger: slog.New(slog.DiscardHandler)}).NewEncoder(&h)
}

func rosterOf(index uint64, nodes int) *cluster.Roster {
	r := &cluster.Roster{Index: index}
	for i := range nodes {
		r.Members = append(r.Members, cluster.Member{ID: cluster.NodeID(fmt.Sprintf("%016x", i))})
	}
	return r
}

// encodeOne returns the only message for d.
func encodeOne(t *testing.T, e *Encoder, d Desired) []byte {
	t.Helper()
	all, err := e.Encode(d)
	if err != nil || len(all) != 1 {
		t.Fatalf("%d messages, %v", len(all), err)
	}
	return all[0]
}

// After an election, thousands of agents reconnect at once.
func TestRosterIsNotSentToAnAgentThatHasIt(t *testing.T) {
	current := rosterOf(9, 100)
	for name, c := range map[string]struct {
		has   *cluster.Roster
		small bool
	}{"the same members": {rosterOf(5, 100), true}, "other members": {rosterOf(5, 99), false}, "none": {nil, false}} {
		e, decoder := newEncoder(Hello{Deltas: true, RosterDigest: rosterDigest(c.has)}), Decoder{roster: c.has}
		body := encodeOne(t, e, Desired{Roster: current})
		if d, err := decoder.Decode(body); err != nil || !reflect.DeepEqual(d.Roster, current) || len(body) < 100 != c.small {
			t.Errorf("%s: %d bytes, %v, roster %v", name, len(body), err, d.Roster)
		}
		next := rosterOf(10, 101)
		body = encodeOne(t, e, Desired{Roster: next})
		if d, err := decoder.Decode(body); err != nil || !reflect.DeepEqual(d.Roster, next) || len(body) > 100 {
			t.Errorf("%s, then one more node: %d bytes, %v", name, len(body), err)
		}
	}
}

func TestRosterDigestCoversEveryField(t *testing.T) {
	empty := rosterDigest(&cluster.Roster{Members: []cluster.Member{{}}})
	for f := range reflect.TypeFor[cluster.Member]().Fields() {
		var m cluster.Member
		if v := reflect.ValueOf(&m).Elem().FieldByIndex(f.Index); v.Kind() == reflect.Bool {
			v.SetBool(true)
		} else {
			v.SetString("x")
		}
		if bytes.Equal(rosterDigest(&cluster.Roster{Members: []cluster.Member{m}}), empty) {
			t.Errorf("a change of %s would not reach agents that reconnect", f.Name)
		}
	}
}

func TestOlderAgentsGetOnlyFullSets(t *testing.T) {
	e := newEncoder(Hello{})
	for index := uint64(1); index <= 2; index++ {
		routes := routeset.FromTable(&cluster.RouteTable{Index: index, Routes: []cluster.Route{{Host: "a.test", App: "a"}}})
		all, err := e.Encode(Desired{Roster: rosterOf(index, 2), Routes: &routes,
			Assignments: &AssignmentSet{Index: index, Assignments: []Assignment{{ID: "a-1"}}}})
		if err != nil {
			t.Fatal(err)
		}
		var m message
		for _, body := range all {
			if err := Unmarshal(body, &m); err != nil {
				t.Fatal(err)
			}
		}
		if m.Roster == nil || len(m.Roster.Members) != 2 || m.Routes == nil || len(m.Routes.Routes) != 1 ||
			m.Assignments == nil || len(m.Assignments.Assignments) != 1 {
			t.Errorf("update %d is %+v", index, m)
		}
	}
}

func TestHostsOfALinkAreSentOnceAndAlone(t *testing.T) {
	set := func(index uint64, host cluster.NodeID) *AssignmentSet {
		s := &AssignmentSet{Index: index}
		for i := range 10 {
			s.Add(Assignment{ID: cluster.AllocationID(fmt.Sprint("a-", i)), Links: []Link{{Hosts: []LinkHost{{Node: host}}}}})
		}
		return s
	}
	old, now := set(1, "n1"), set(2, "n2")
	d := diffAssignments(old, now)
	if len(d.Set.Assignments) > 0 || d.Reordered || len(d.Relinks) != 1 {
		t.Errorf("the delta is %+v", d)
	}
	if got, err := d.apply(old); err != nil || !reflect.DeepEqual(got, now) || !reflect.DeepEqual(old, set(1, "n1")) {
		t.Errorf("got %+v, %v; the old set is now %+v", got, err, old)
	}
}

func FuzzDecoder(f *testing.F) {
	for _, m := range []message{
		{AssignmentsDelta: &assignmentsDelta{Relinks: []relink{{Links: []linkRef{{Assignment: "a-1", Link: 1}}}}}},
		{AssignmentsDelta: &assignmentsDelta{Reordered: true, Order: []cluster.AllocationID{"a-2"}}},
		{RosterDelta: &rosterDelta{Left: []cluster.NodeID{"n1"}}},
	} {
		body, _ := Marshal(m)
		f.Add(body)
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		old := &AssignmentSet{Assignments: []Assignment{{ID: "a-1", Links: make([]Link, 1)}}}
		decoder := Decoder{assignments: old}
		_, _ = decoder.Decode(body) // it must not panic
		if len(old.Assignments) != 1 || old.Assignments[0].Links[0].Hosts != nil {
			t.Error("the previous set was modified")
		}
	})
}
