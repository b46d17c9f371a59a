package apps

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/dotenv"
	"paas/ui/humanize"
	"paas/ui/web"
)

// The form has spareRows empty rows for new keys. More keys fit into a .env file.
const spareRows = 3

// configPage is one form for all changes, which are made together.
type configPage struct {
	web.Subject
	Heading, Line string
	Keys          []configRow
	Added         []configRow // new keys, and empty rows for more
	Problem       string      // why the entered changes are invalid
	// Reverted names the variables whose change was undone, because the newest release failed.
	Reverted []string
	Env      string // a .env file that does not parse
}

// configRow is a key with the value entered for it.
type configRow struct {
	api.ConfigKey
	Value   string
	Removed bool
}

func showConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	return configView(ctx, v, api.ChangeConfig{}, nil)
}

// moreConfig returns from the preview to the form, with the pending changes filled in.
func moreConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	in, err := configChange(v)
	return configView(ctx, v, in, err)
}

// fill puts changes into the rows of the form.
func (p *configPage) fill(keys []api.ConfigKey, wait api.ChangeConfig) {
	added := maps.Clone(wait.Set)
	for _, k := range keys {
		p.Keys = append(p.Keys, configRow{k, wait.Set[k.Key].Reveal(), slices.Contains(wait.Unset, k.Key)})
		if added[k.Key] != "" { // an empty value needs a row of its own, because here it means no change
			delete(added, k.Key)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(added)) {
		p.Added = append(p.Added, configRow{ConfigKey: api.ConfigKey{Key: k}, Value: added[k].Reveal()})
	}
	p.Added = append(p.Added, make([]configRow, spareRows)...)
}

// Prefixes of the form fields that hold a key's value. An empty field means no change with setPrefix, and an empty
// value with putPrefix. escapedPrefix is for a value with a carriage return, which browsers would turn into a line break.
const setPrefix, putPrefix, escapedPrefix = "set.", "put.", "escaped."

// dotenvError returns the error of parsing a .env file.
func dotenvError(text string) error {
	_, _, err := dotenv.Parse(text)
	return err
}

// checkChange validates the keys and values of a config change.
func checkChange(in api.ChangeConfig) error {
	for _, k := range slices.Sorted(maps.Keys(in.Set)) {
		if k == "" {
			return cluster.Invalid("config", "a value has no variable name").WithHint("enter a name for it")
		}
		if err := cluster.ValidateConfigKey(k); err != nil {
			return err
		}
		if err := cluster.ValidateConfigValue(k, in.Set[k].Reveal()); err != nil {
			return err
		}
		if slices.Contains(in.Unset, k) {
			return cluster.Invalid("config", "%s is both set and removed", k).WithHint("choose one")
		}
	}
	if len(in.Set)+len(in.Unset) == 0 {
		return cluster.Invalid("config", "no changes to apply").WithHint("enter a value, or select a variable to remove")
	}
	return nil
}

// askConfig previews the changes of a form. The values travel in hidden fields, and are not stored until they are
// applied.
func askConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	in, skipped, err := readChange(ctx, v)
	if err != nil {
		return configView(ctx, v, in, err)
	}
	at := v.UnitPath("/config")
	c := &web.Confirmation{Action: at, Again: at + "/more", Fields: map[string]string{"unset": strings.Join(in.Unset, " ")},
		Button: "Apply", Keep: "Cancel", Back: at}
	var changed int
	if s.Project != nil {
		changed, err = previewShared(ctx, v, s.Project, in, c)
	} else {
		changed, err = previewConfig(ctx, v, s.App.Name, in, c)
	}
	if err != nil {
		return configView(ctx, v, in, err)
	}
	c.Question = humanize.Capital(humanize.Count(changed, "variable will change", "variables will change"))
	for k, value := range in.Set {
		if strings.Contains(value.Reveal(), "\r") {
			c.Fields[escapedPrefix+k] = url.QueryEscape(value.Reveal())
		} else {
			c.Fields[putPrefix+k] = value.Reveal()
		}
	}
	if doubts := dotenv.Doubts(in.Set, in.Templates); doubts != nil {
		list := web.Changes{Title: "Check these values"}
		for _, text := range doubts {
			list.Lines = append(list.Lines, web.Change{Sign: "!", Text: text})
		}
		c.Changes = append(c.Changes, list)
	}
	if _, left, err := dotenv.Parse(v.Request.PostForm.Get("env")); err == nil && len(left) > 0 {
		c.Text = append(c.Text, "Skipped because paas sets them: "+strings.Join(left, ", ")+".")
	}
	if len(skipped) > 0 {
		c.Text = append(c.Text, "Skipped because they would replace a linked database with one on localhost: "+strings.Join(skipped, ", ")+".")
	}
	return web.Confirm(v.SubjectView(s, "", "Variables", "/config"), c, configCommand(s.Unit, in)), nil
}

// previewConfig adds the server's preview to c, and returns the number of variables that change.
func previewConfig(ctx context.Context, v *web.Visit, app cluster.AppName, in api.ChangeConfig, c *web.Confirmation) (int, error) {
	preview, err := v.API.Preview(ctx, app, api.PreviewRequest{Config: &in})
	if err != nil {
		return 0, err
	}
	c.ShowPreview(preview)
	if preview.Release != 0 {
		c.Button = "Apply and deploy"
	}
	return len(slices.DeleteFunc(preview.Changes, func(c api.PlanChange) bool { return c.Subject != "env" })), nil
}

// configCommand returns the equivalent CLI command, with placeholders for values.
func configCommand(u cluster.Unit, in api.ChangeConfig) string {
	var all []string
	switch keys := slices.Sorted(maps.Keys(in.Set)); len(keys) {
	case 0:
	case 1, 2, 3:
		all = append(all, fmt.Sprintf("paas config set %s=VALUE %s", strings.Join(keys, "=VALUE "), u.Flag()))
	default:
		all = append(all, fmt.Sprintf("paas config import .env %s", u.Flag()))
	}
	if len(in.Unset) > 0 {
		all = append(all, fmt.Sprintf("paas config unset %s %s", strings.Join(in.Unset, " "), u.Flag()))
	}
	return strings.Join(all, " && ")
}

func changeConfig(ctx context.Context, v *web.Visit) (string, error) {
	in, _, err := readChange(ctx, v)
	if err != nil {
		return "", err
	}
	var res *api.DeployResult
	back := v.UnitPath("/config")
	if name := v.ProjectName(); name != "" {
		back, err = v.UnitPath(""), v.API.ChangeProjectConfig(ctx, name, in) // that page shows the releases
	} else {
		res, err = v.API.ChangeConfig(ctx, v.AppName(), in)
	}
	if err != nil {
		if page, failed := configView(ctx, v, in, err); failed == nil {
			err = &web.Rejected{Cause: err, Page: page}
		}
		return "", err
	}
	return web.AfterChange(res, back), nil
}

// describeOwn completes the Variables page of an app, and returns its keys.
func (p *configPage) describeOwn(ctx context.Context, v *web.Visit) ([]api.ConfigKey, error) {
	list, err := v.API.Config(ctx, p.App.Name)
	if err != nil {
		return nil, err
	}
	p.Heading = "Variables of " + string(p.App.Name)
	p.Line = "Type over a value to replace it, or reveal it to edit it. All changes create a single release."
	if p.App.Current == 0 {
		p.Line = "Values are hidden until you reveal them. They apply from the first release."
	}
	p.Reverted, err = revertedVariables(ctx, v, p.App)
	return list.Keys, err
}

// configView returns the config page with pending changes in its form, and their validation error if any.
func configView(ctx context.Context, v *web.Visit, wait api.ChangeConfig, problem error) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	p := &configPage{Subject: s}
	describe := p.describeOwn
	if s.Project != nil {
		describe = p.describeShared
	}
	keys, err := describe(ctx, v)
	if err != nil {
		return nil, err
	}
	if !v.MayOn("change-config", s) {
		p.Line = v.RequiredRole("change-config") + " can read and change them."
	}
	if n := len(wait.Set) + len(wait.Unset); n > 0 {
		p.Heading = humanize.Capital(humanize.Count(n, "pending change", "pending changes"))
	}
	if problem != nil {
		p.Heading, p.Problem = "No changes were applied", web.Explain(problem)
		if text := v.Request.PostForm.Get("env"); dotenvError(text) != nil {
			p.Env = text
		}
	}
	p.fill(keys, wait)
	page := v.SubjectView(s, "config", "Variables", "/config").With("paas config "+s.Unit.Flag(), p)
	page.Request = "/v1" + page.Here
	return page, nil
}

// revertedVariables returns the names of the variables that the newest release has failed to change.
func revertedVariables(ctx context.Context, v *web.Visit, a *api.AppInfo) (names []string, err error) {
	if !a.NewestFailed() || a.Current == 0 || a.Deployment != nil || a.Build != nil {
		return nil, nil
	}
	failed, err := v.API.Release(ctx, a.Name, a.Last.Release)
	if err != nil {
		return nil, web.IgnoreNotFound(err)
	}
	for _, d := range cluster.ConfigDifferences(a.Config, failed.Config) {
		names = append(names, d.Key)
	}
	return names, nil
}

// configChange reads a form's changes, even if it returns an error: a .env file, new values by key, rows with a name
// and a value, and keys to remove. Later items in this list override earlier ones.
func configChange(v *web.Visit) (api.ChangeConfig, error) {
	in, form := api.ChangeConfig{Set: map[string]cluster.Redacted{}}, v.Request.PostForm
	file, _, err := dotenv.Parse(form.Get("env")) // an empty one has no keys
	for k, value := range file {
		in.Set[k] = cluster.Redacted(value)
	}
	text := func(s string) cluster.Redacted { return cluster.Redacted(strings.ReplaceAll(s, "\r\n", "\n")) } // browsers send CRLF
	for field, values := range form {                                                                        // each key once: order does not matter
		if k, ok := strings.CutPrefix(field, setPrefix); ok && values[0] != "" {
			in.Set[k] = text(values[0])
		} else if k, ok := strings.CutPrefix(field, putPrefix); ok {
			in.Set[k] = text(values[0])
		} else if k, ok := strings.CutPrefix(field, escapedPrefix); ok {
			value, malformed := url.QueryUnescape(values[0])
			in.Set[k], err = cluster.Redacted(value), cmp.Or(err, malformed)
		}
	}
	for i, k := range form["name"] {
		switch k = strings.TrimSpace(k); {
		case k != "" && i < len(form["value"]):
			in.Set[k] = text(form["value"][i])
		case i < len(form["value"]) && form["value"][i] != "":
			in.Set[""] = text(form["value"][i])
		}
	}
	for _, words := range form["unset"] {
		in.Unset = append(in.Unset, strings.Fields(words)...)
	}
	if err == nil {
		err = checkChange(in)
	}
	return in, err
}
