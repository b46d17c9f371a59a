package api

import (
	"cmp"

	"paas/cluster"
)

// ApplyTo makes all changes except the password, and validates the result.
func (in ChangeTraffic) ApplyTo(rules *cluster.TrafficRules) (err error) {
	if in.User != nil {
		rules.User = *in.User
	}
	for _, list := range []struct {
		name string
		from *[]string
		to   *[]string
	}{{"allow", in.Allow, &rules.Allow}, {"deny", in.Deny, &rules.Deny}} {
		if list.from == nil {
			continue
		}
		if *list.to, err = cluster.ParsePrefixes(list.name, *list.from); err != nil {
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
	if err := cmp.Or(in.applyHTTP(rules), in.applySignIn(rules), in.applyClients(rules)); err != nil {
		return err
	}
	return rules.Validate()
}

func (in ChangeTraffic) applyHTTP(rules *cluster.TrafficRules) error {
	var timeout, idle, body, connections, header error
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
	headers := *cmp.Or(in.Headers, &rules.Headers)
	if in.SetHeaders != nil {
		headers = cluster.MergeHeaders(headers, *in.SetHeaders)
	}
	rules.Headers, header = cluster.ParseHeaders(headers)
	return cmp.Or(timeout, idle, body, connections, header)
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

// Limits returns the fields for timeouts and limits, by the names of cluster.TrafficRules.HTTPSettings.
func (in *ChangeTraffic) Limits() map[string]**string {
	return map[string]**string{
		"timeout": &in.Timeout, "idle-timeout": &in.IdleTimeout, "max-body": &in.MaxBody, "max-connections": &in.MaxConnections,
		"log-address": &in.LogAddress,
	}
}
