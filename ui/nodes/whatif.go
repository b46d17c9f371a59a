package nodes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

const (
	// whatIfTime is how long the cluster page waits for a prediction. The server finishes it for the next request.
	whatIfTime = 2 * time.Second
	// maxLossRows limits the table of one loss.
	maxLossRows = 12
)

// whatIfSection shows the worst losses. It is empty if there is no prediction.
type whatIfSection struct {
	Parts  []whatIfPart
	Advice []adviceRow
}

// whatIfPart is a loss or the bucket. Class, here and in a row, is that of its status mark.
type whatIfPart struct {
	Title, Class, Text string
	Rows               []whatIfRow
	More               int
}

type whatIfRow struct{ Name, Address, Class, Result, Text string }

type adviceRow struct {
	Text string
	Fix  adviceFix
}

// adviceFix is the page on which advice is followed. Route names the right that it needs.
type adviceFix struct{ Label, Address, Route string }

// loadWhatIf never fails, because the map of nodes matters most when the cluster is in trouble.
func loadWhatIf(ctx context.Context, v *web.Visit) whatIfSection {
	ctx, cancel := context.WithTimeout(ctx, whatIfTime)
	defer cancel()
	w, err := v.API.WhatIf(ctx, api.WhatIfQuery{})
	if err != nil {
		return whatIfSection{}
	}
	return whatIfOf(w)
}

func whatIfOf(w *api.WhatIf) (s whatIfSection) {
	for _, l := range w.Losses {
		p := whatIfPart{Title: "Your server", Class: "warn", Text: "Without it, all apps and databases stop."}
		if w.Capacity.Nodes > 1 {
			p = lossPart(&l)
		}
		if w.Bucket == nil || !w.Bucket.Set || l.Roles.ServersLeft > 0 {
			p.Rows = append(p.Rows, recoveryRows(l.Data)...)
		}
		if p = p.cropped(); len(s.Parts) > 0 && len(p.Rows) > 0 && p.More == 0 && slices.Equal(p.Rows, s.Parts[0].Rows) {
			p.Text, p.Rows = p.Text+" The details are the same.", nil // as for a zone with one node
		}
		s.Parts = append(s.Parts, p)
	}
	if w.Bucket != nil {
		s.Parts = append(s.Parts, bucketPart(w.Bucket).cropped())
	}
	for _, a := range w.Advice {
		s.Advice = append(s.Advice, adviceRow{a.Text, fixFor(a)})
	}
	return s
}

// cropped keeps the rows that need attention most.
func (p whatIfPart) cropped() whatIfPart {
	order := []string{"bad", "warn", "ok"}
	slices.SortStableFunc(p.Rows, func(a, b whatIfRow) int { return slices.Index(order, a.Class) - slices.Index(order, b.Class) })
	p.More = max(0, len(p.Rows)-maxLossRows)
	p.Rows = p.Rows[:len(p.Rows)-p.More]
	return p
}

func lossPart(l *api.LossForecast) whatIfPart {
	r := l.Roles
	p := whatIfPart{Title: fmt.Sprintf("The worst %s to lose", l.Worst), Class: "warn",
		Text: fmt.Sprintf("Without %s, %s. That leaves %d of %s and %d of %s.", l.Title, l.Summary,
			r.ServersLeft, format.Count(r.Servers, "server"), r.RoutersLeft, format.Count(r.Routers, "router"))}
	if l.Survives {
		p.Class = "ok"
	}
	if v := l.Visitors; v != nil && v.Effect.Lasts() {
		p.Class, p.Rows = "warn", []whatIfRow{{"visitors", "/manual/failover-address", "bad", string(v.Effect), v.Reason}}
	}
	if l.Untried > 0 {
		p.Text += fmt.Sprintf(" Not tried: %s with a lower estimated risk.", format.Count(l.Untried, string(l.Worst)))
	}
	for _, x := range slices.Concat(l.Databases, l.Apps) {
		if x.Temporary || x.Effect == api.LossSurvives || x.Effect == api.LossRecovers {
			continue
		}
		row := whatIfRow{string(x.Name), "/apps/" + string(x.Name), "warn", strings.ReplaceAll(string(x.Effect), "-", " "), x.Reason}
		if x.Effect.Lasts() {
			row.Class = "bad"
		}
		p.Rows = append(p.Rows, row)
	}
	return p
}

func recoveryRows(all []api.RecoveryForecast) (rows []whatIfRow) {
	for _, x := range all {
		row := whatIfRow{fmt.Sprintf("%s/%s", x.App, x.Volume), "/apps/" + string(x.App) + "/volumes", "bad", "lost", x.Text}
		if x.Unknown {
			row.Class, row.Result = "warn", "unknown"
		} else if !x.Until.IsZero() {
			row.Class, row.Result, row.Text = "ok", "saved", fmt.Sprintf("%s (%s of backups)", x.Text, format.Bytes(x.Bytes))
		}
		rows = append(rows, row)
	}
	return rows
}

func bucketPart(b *api.BucketForecast) whatIfPart {
	if !b.Set {
		return whatIfPart{Title: "Backup bucket", Class: "bad", Text: "No bucket is set: " + b.State + "."}
	}
	p := whatIfPart{Title: "Backup bucket", Class: "ok", Text: "A new cluster can be restored only from the bucket.",
		Rows: []whatIfRow{{"Cluster state", "", "ok", "saved", b.State}}}
	if b.StateAt.IsZero() {
		p.Rows[0].Class, p.Rows[0].Result = "bad", "missing"
	}
	switch {
	case b.Key == cluster.KeyRead:
		p.Rows = append(p.Rows, whatIfRow{"Backup key", "", "ok", "read", b.KeyText})
	case b.Key == cluster.KeyUnread:
		p.Rows = append(p.Rows, whatIfRow{"Backup key", "", "bad", "unread", b.KeyText})
	case b.KeyText != "":
		p.Rows = append(p.Rows, whatIfRow{"Backup key", "", "warn", "unknown", b.KeyText})
	}
	p.Rows = append(p.Rows, recoveryRows(b.Data)...)
	if slices.ContainsFunc(p.Rows, func(r whatIfRow) bool { return r.Class != "ok" }) {
		p.Class = "warn"
	}
	return p
}

// fixFor is empty for advice of a newer server.
func fixFor(a api.WhatIfAdvice) adviceFix {
	app := "/apps/" + string(a.App)
	switch a.ID {
	case "bucket", "key", "state":
		return adviceFix{"Open backups", "/backups", "get-backup-storage"}
	case "servers", "routers", "room", "constraints":
		return adviceFix{"Add a node", "/cluster/add", "create-join"}
	case "entry":
		return adviceFix{"Open the settings", "/settings", "change-settings"}
	case "schedule", "volume":
		return adviceFix{"Open volumes", app + "/volumes", "list-volumes"}
	case "standby", "resume", "pair":
		return adviceFix{"Open the database", app + "/plan", "change-standby"}
	case "replicas":
		return adviceFix{"Scale", app + "/scale", "scale"}
	}
	return adviceFix{}
}
