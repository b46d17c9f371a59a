package routing

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func redirectFlag() []cli.Flag {
	return []cli.Flag{&cli.StringFlag{Name: "redirect", Usage: "send visitors to that `HOST` of the app, with the same path and query (308)"}}
}

// redirectTarget is the host that visitors are to be sent to; "" if the app itself is to answer.
func redirectTarget(in *command.Invocation) (cluster.Hostname, error) {
	if in.String("redirect") == "" {
		return "", nil
	}
	host, err := ParseHost(in.String("redirect"))
	return cmp.Or(host, cluster.Hostname(in.String("redirect"))), err
}

// leads says what visitors of a host name meet.
func leads(d *api.DomainInfo) string {
	if d.Redirect != "" {
		return "redirects to " + string(d.Redirect)
	}
	return "is routed to " + string(d.App)
}
