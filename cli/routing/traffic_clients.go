package routing

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
)

const clientsShown = 20

func clientsVerb() *command.Verb {
	return &command.Verb{Name: "clients", Summary: "list the clients with the most requests", Needs: command.NeedsApp, Run: listClients,
		About: "The numbers come from the request log. Above 1,000 requests per second, they are estimates.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "agents", Usage: "group by user agent instead of IP address"},
			&cli.StringFlag{Name: "since", Usage: "`TIME`: start of the time range, such as 24h or 2026-01-02", Value: "1h"},
		}, Examples: []string{"paas traffic clients", "paas traffic clients --agents --since 24h"}}
}

func blockVerb() *command.Verb {
	return denylistVerb("block", "add IP addresses, paths or user agents to the denylists",
		func(d *api.Denied) api.ChangeTraffic { return api.ChangeTraffic{Block: d} })
}

func unblockVerb() *command.Verb {
	return denylistVerb("unblock", "remove entries from the denylists",
		func(d *api.Denied) api.ChangeTraffic { return api.ChangeTraffic{Unblock: d} })
}

func denylistVerb(name, summary string, changeOf func(*api.Denied) api.ChangeTraffic) *command.Verb {
	line := "paas traffic " + name
	run := func(ctx context.Context, in *command.Invocation) error {
		d := &api.Denied{Agents: in.Context.StringSlice("agent")} // a value may contain commas
		for _, word := range in.Args {
			if strings.HasPrefix(word, "/") {
				d.Paths = append(d.Paths, word)
			} else {
				d.Addresses = append(d.Addresses, word)
			}
		}
		if len(in.Args)+len(d.Agents) == 0 {
			return cluster.Invalid("traffic", "nothing was changed").Because("no address, path or user agent was given").
				WithFix("find the busiest clients", "paas traffic clients")
		}
		return withAgentFix(changeTraffic(ctx, in, changeOf(d)), line+" --agent ExampleBot")
	}
	return &command.Verb{Name: name, Summary: summary, Args: "[ADDRESS|PATH]...", Takes: command.ZeroOrMore,
		Needs: command.NeedsApp, Changes: true, Run: run,
		Flags:    []cli.Flag{&cli.StringSliceFlag{Name: "agent", Usage: "`TEXT`: part of a user agent, in any case; repeatable"}},
		Examples: []string{line + " 192.0.2.66", line + " --agent ExampleBot", line + " /wp-admin"}}
}

// withAgentFix gives the error about a denied address the command for a user agent.
func withAgentFix(err error, line string) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.AllFixes().OfferFlag("deny") {
		return e.WithFix("write an address like 192.0.2.7 or 192.0.2.0/24, and a path like /wp-admin; for a user agent", "%s", line)
	}
	return err
}

func listClients(ctx context.Context, in *command.Invocation) error {
	since, err := observe.ParseTime("since", in.String("since"), time.Now())
	if err != nil {
		return err
	}
	rules, err := in.Client.Traffic(ctx, in.App)
	if err != nil {
		return err
	}
	q := api.ClientQuery{Search: logline.Search{Apps: []cluster.AppName{in.App}, Since: since}, By: api.ClientAddress,
		Limit: clientsShown, Rules: rules.TrafficRules}
	if in.Bool("agents") || rules.LogAddress == cluster.LogNoAddress {
		q.By = api.ClientAgent
	}
	list, err := q.Run(ctx, in.Client)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No requests in this time range.\n")
			return
		}
		first, next := 0, "paas traffic block ADDRESS"
		if q.By == api.ClientAgent {
			first, next = 1, "paas traffic block --agent TEXT"
		}
		var rows [][]string
		for _, c := range list {
			blocked := "no"
			if c.Blocked {
				blocked = "yes"
			}
			rows = append(rows, []string{format.OneLine(c.Address), strconv.FormatInt(c.Requests, 10), strconv.FormatInt(c.Errors, 10),
				format.Bytes(c.SentBytes), blocked, cmp.Or(format.OneLine(c.Agent), "-")}[first:])
		}
		o.Table([]string{"ADDRESS", "REQUESTS", "ERRORS", "SENT", "BLOCKED", "USER AGENT"}[first:], rows)
		o.Next(next + " -a " + string(in.App))
	})
}
