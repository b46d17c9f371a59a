package nodes

import (
	"context"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/ui/humanize"
	"paas/ui/web"
)

// settingsForm is one section of the settings page.
type settingsForm struct {
	ID, Title, Text string
	Fields          []api.Setting
	More            []api.Setting // rarely needed
}

// Open reports whether one of the rare settings has a value.
func (f *settingsForm) Open() bool {
	return slices.ContainsFunc(f.More, func(s api.Setting) bool { return s.Set })
}

type settingsPage struct {
	Forms    []*settingsForm
	Editable bool
}

func showSettings(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Settings(ctx)
	if err != nil {
		return nil, err
	}
	routing := &settingsForm{ID: "routing", Title: "Domains and proxies",
		Text: "When the base domain changes, the previous one keeps working until you remove it from old-domains."}
	failover := &settingsForm{ID: "failover", Title: "Failover address", Text: entryText(v.Status.Entry)}
	acme := &settingsForm{ID: "acme", Title: "Public certificates",
		Text: "With an email address, routers order certificates for public domains from Let's Encrypt."}
	builds := &settingsForm{ID: "builds", Title: "Build limits", Text: "They apply from the next build on."}
	backups := &settingsForm{ID: "backups", Title: "Backups of databases and volumes",
		Text: "The last backups of a database or volume are deleted 7 days after you destroy it, regardless of backup-days."}
	for _, s := range all {
		list := &routing.Fields
		switch {
		case s.Name == setting.FloatingAddress || s.Name == setting.DNSRecords:
			list = &failover.Fields
		case s.Name == setting.ACMEEmail:
			list = &acme.Fields
		case strings.HasPrefix(s.Name, "acme-"):
			list = &acme.More
		case strings.HasPrefix(s.Name, "build-"):
			list = &builds.Fields
		case strings.HasPrefix(s.Name, "backup-"):
			list = &backups.Fields
		}
		*list = append(*list, s)
	}
	p := &settingsPage{Forms: []*settingsForm{routing, failover, acme, builds, backups}, Editable: v.May("change-settings", "")}
	return v.ClusterView("cluster-settings", "Cluster settings", "/settings").With("paas settings", p), nil
}

// entryText describes how visitors reach the routers. e may be nil.
func entryText(e *api.Entry) string {
	if e == nil || e.Kind == api.EntryNone {
		return "If a server fails, its visitors need a way to the others. Use a floating address on one network, or else DNS records."
	}
	text := humanize.Capital(e.Text) + "."
	for _, problem := range e.Problems {
		text += " Problem: " + problem + "."
	}
	return text
}

// changeSettings sends only the fields that the user edited, so that a stale page undoes nothing. Secrets are not
// shown: an empty field keeps one, and removing its key ID removes it.
func changeSettings(ctx context.Context, v *web.Visit) (string, error) {
	f, edited := v.Form(), map[string]cluster.Redacted{}
	for _, k := range setting.Keys() {
		if text := f.Verbatim(k.Name); !slices.Equal(strings.Fields(text), strings.Fields(f.Verbatim("was-"+k.Name))) {
			edited[k.Name] = cluster.Redacted(strings.TrimSpace(text))
		}
	}
	for id, key := range map[string]string{setting.ACMEKeyID: setting.ACMEKey, setting.ACMESecondKeyID: setting.ACMESecondKey} {
		if text, found := edited[id]; found && text == "" {
			edited[key] = ""
		}
	}
	if len(edited) == 0 {
		return "/settings", v.Need("change-settings", "")
	}
	_, err := v.API.ChangeSettings(ctx, api.ChangeSettings{Set: edited})
	return "/settings", err
}
