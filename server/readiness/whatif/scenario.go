package whatif

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/cluster"
)

// Limits of a scenario.
const (
	maxValues     = 100 // of each flag
	maxAddedNodes = 1000
	minNodeBytes  = 1 << 20
	maxNodeBytes  = 64 << 40
)

// Scenario is a parsed api.WhatIfQuery. The zero value asks for the worst node and zone of the present cluster.
type Scenario struct {
	lose  []selector
	add   []newNodes
	scale map[process]int
}

type selector struct {
	kind cluster.LossKind
	name string
}

// newNodes describes equal nodes. Empty fields are taken from an existing node.
type newNodes struct {
	count            int
	zone, role, like string
	memoryBytes      int64
}

// IsZero reports whether s has no loss and no change.
func (s Scenario) IsZero() bool { return len(s.lose)+len(s.add)+len(s.scale) == 0 }

// Parse checks the syntax and the limits of q. Its errors are of KindInvalid.
func Parse(q api.WhatIfQuery) (Scenario, error) {
	s := Scenario{scale: map[process]int{}}
	err := cmp.Or(parseEach("lose", q.Lose, s.parseLoss), parseEach("add", q.Add, s.parseNodes),
		parseEach("scale", q.Scale, s.parseScale))
	return s, err
}

func parseEach(flag string, values []string, parse func(string) error) error {
	if len(values) > maxValues {
		return cluster.Invalid("request", "--%s has %d values", flag, len(values)).Because("the limit is %d", maxValues)
	}
	for _, value := range values {
		if err := parse(value); err != nil {
			return err
		}
	}
	return nil
}

func (s *Scenario) parseLoss(text string) error {
	kind, name, _ := strings.Cut(text, "=")
	x := selector{cluster.LossKind(kind), name}
	if !slices.Contains(cluster.LossKinds(), x.kind) || name == "" {
		return cluster.Invalid("request", "--lose %s is not valid", cluster.Quote(text)).
			Because("it must be node=NAME or zone=NAME").WithFix("for example", "paas cluster what-if --lose zone=b")
	}
	if !slices.Contains(s.lose, x) {
		s.lose = append(s.lose, x)
	}
	return nil
}

const nodesRule = "it must be a list of KEY=VALUE with the keys count, zone, memory, role and like, each at most once"

func (s *Scenario) parseNodes(text string) error {
	pairs := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	bad := cluster.Invalid("request", "--add %s is not valid", cluster.Quote(strings.ReplaceAll(text, " ", ","))).
		WithFix("for example", "paas cluster what-if --add count=2,zone=b,memory=8G")
	if len(pairs) == 0 {
		return bad.Because(nodesRule)
	}
	n, seen := newNodes{count: 1, role: "agent"}, map[string]bool{}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		if seen[key] || value == "" {
			return bad.Because(nodesRule)
		}
		if rule := n.set(key, value); rule != "" {
			return bad.Because("%s", rule)
		}
		seen[key] = true
	}
	s.add = append(s.add, n)
	total := 0
	for _, x := range s.add {
		total += x.count
	}
	if total > maxAddedNodes {
		return bad.Because("at most %d nodes can be added in all", maxAddedNodes)
	}
	return nil
}

// set returns the rule that the value breaks, or "".
func (n *newNodes) set(key, value string) (rule string) {
	switch key {
	case "count":
		if n.count, _ = strconv.Atoi(value); n.count < 1 || n.count > maxAddedNodes {
			return "count must be a number from 1 to " + strconv.Itoa(maxAddedNodes)
		}
	case "memory":
		if n.memoryBytes, _ = cluster.ParseBytes(value); n.memoryBytes < minNodeBytes || n.memoryBytes > maxNodeBytes {
			return "memory must be a size from 1M to 64T, with its unit"
		}
	case "zone":
		n.zone = value
		if cluster.ValidateLabel("zone", value) != nil {
			return "zone must be 1 to 63 lower-case letters, digits, '.', '_' and '-', and start and end with a letter or digit"
		}
	case "role":
		n.role = value
		if value != "agent" && value != "router" && value != "server" {
			return "role must be agent, router or server"
		}
	case "like":
		n.like = value
	default:
		return nodesRule
	}
	return ""
}

func (s *Scenario) parseScale(text string) error {
	target, number, _ := strings.Cut(text, "=")
	app, typ, typed := strings.Cut(target, "/")
	p := process{cluster.AppName(app), cluster.ProcessWeb}
	if typed {
		p.typ = cluster.ProcessType(typ)
	}
	bad := cluster.Invalid("scale", "--scale %s is not valid", cluster.Quote(text)).
		WithFix("for example", "paas cluster what-if --scale shop/web=10")
	n, err := strconv.Atoi(number)
	if err != nil || n < 0 || n > cluster.MaxReplicas {
		return bad.Because("it must be APP=COUNT or APP/PROCESS=COUNT, with a count from 0 to %d", cluster.MaxReplicas)
	}
	if _, twice := s.scale[p]; twice {
		return bad.Because("each process can be scaled only once")
	}
	s.scale[p] = n
	return cmp.Or(p.app.Validate(), p.typ.Validate())
}
