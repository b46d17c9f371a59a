package api

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster"
)

// ApplyTo makes all changes except the password, and validates the result.
func (in ChangeTraffic) ApplyTo(rules *cluster.TrafficRules) (err error) {
	if in.User != nil {
		rules.User = *in.User
	}
	if in.Allow != nil {
		if rules.Allow, err = cluster.ParsePrefixes("allow", *in.Allow); err != nil {
			return err
		}
	}
	if in.Rate != nil {
		if err := rules.Rate.UnmarshalText([]byte(*in.Rate)); err != nil {
			return err
		}
	}
	if in.Sticky != nil {
		rules.Sticky = *in.Sticky
	}
	switch all := in.CacheAll != nil && *in.CacheAll; {
	case all && (in.Cache == nil || !*in.Cache):
		return cluster.Invalid("cache", "the cache was not changed").Because("cache_all requires cache to be true")
	case in.Cache != nil:
		rules.Cached, rules.Uncached = all, !*in.Cache
	}
	if err := cmp.Or(in.applyHTTP(rules), in.applySignIn(rules), in.applyDenylists(rules)); err != nil {
		return err
	}
	return rules.Validate()
}

func (in ChangeTraffic) applyHTTP(rules *cluster.TrafficRules) error {
	var timeout, idle, body, connections, logging, header error
	if in.Timeout != nil {
		rules.Timeout, timeout = cluster.ParseTimeout("timeout", *in.Timeout)
	}
	if in.IdleTimeout != nil {
		rules.IdleTimeout, idle = cluster.ParseTimeout("idle-timeout", *in.IdleTimeout)
	}
	if in.MaxBody != nil {
		rules.MaxBodyBytes, body = cluster.ParseBodySize(*in.MaxBody)
	}
	if in.MaxConnections != nil {
		rules.MaxConnections, connections = cluster.ParseConnections(*in.MaxConnections)
	}
	if in.LogAddress != nil {
		rules.LogAddress, logging = cluster.ParseAddressLogging(*in.LogAddress)
	}
	headers := *cmp.Or(in.Headers, &rules.Headers)
	if in.SetHeaders != nil {
		headers = cluster.MergeHeaders(headers, *in.SetHeaders)
	}
	rules.Headers, header = cluster.ParseHeaders(headers)
	return cmp.Or(timeout, idle, body, connections, logging, header)
}

func (in ChangeTraffic) applySignIn(rules *cluster.TrafficRules) (err error) {
	if in.SignIn != nil {
		if rules.SignIn = *in.SignIn; !rules.SignIn {
			rules.Except = nil
		}
	}
	if in.Except != nil {
		rules.Except, err = cluster.ParseExceptions(*in.Except)
	}
	return err
}

func (in ChangeTraffic) applyDenylists(rules *cluster.TrafficRules) (err error) {
	add, remove := cmp.Or(in.Block, &Denied{}), cmp.Or(in.Unblock, &Denied{})
	changes := map[string]listChange{
		"deny":       {in.Deny, add.Addresses, remove.Addresses},
		"deny-agent": {in.DenyAgents, add.Agents, remove.Agents},
		"deny-path":  {in.DenyPaths, add.Paths, remove.Paths},
	}
	for _, l := range cluster.Denylists() {
		if *l.Entries(rules), err = changes[l.Name].apply(*l.Entries(rules), l.Parse); err != nil {
			return err
		}
	}
	return nil
}

// listChange replaces a list with all, unless that is nil, and then removes and adds entries.
type listChange struct {
	all         *[]string
	add, remove []string
}

// apply does not modify list.
func (c listChange) apply(list []string, parse func([]string) ([]string, error)) ([]string, error) {
	remove, err := parse(c.remove)
	if err == nil && c.all != nil {
		list, err = parse(*c.all)
	}
	if err != nil {
		return nil, err
	}
	kept := slices.DeleteFunc(slices.Clone(list), func(entry string) bool {
		return slices.ContainsFunc(remove, func(other string) bool { return strings.EqualFold(entry, other) })
	})
	return parse(append(kept, c.add...))
}

// Restrictions returns the allowlist, the denied entries, the sign-in and the LogAddress that a valid change names.
func (in ChangeTraffic) Restrictions() *cluster.TrafficRules {
	var named cluster.TrafficRules
	_ = ChangeTraffic{Allow: in.Allow, Deny: in.Deny, DenyAgents: in.DenyAgents, DenyPaths: in.DenyPaths, Block: in.Block,
		SignIn: in.SignIn, LogAddress: in.LogAddress}.ApplyTo(&named) // a part of a valid change is valid
	return &named
}

// Limits returns the fields for timeouts and limits, by the names of cluster.TrafficRules.HTTPSettings.
func (in *ChangeTraffic) Limits() map[string]**string {
	return map[string]**string{
		"timeout": &in.Timeout, "idle-timeout": &in.IdleTimeout, "max-body": &in.MaxBody, "max-connections": &in.MaxConnections,
		"log-address": &in.LogAddress,
	}
}
