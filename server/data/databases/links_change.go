package databases

import (
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/datarefs"
	"paas/store/command"
)

// linkChange derives the variables that a request for a link sets.
type linkChange struct {
	*control.Plane
	st      *cluster.State
	app     *cluster.App
	request api.CreateLink
	// was and link are the link before and after the change.
	was, link cluster.Link
	pool      poolChoice
	// urls has the direct URLs of the link's own variables.
	urls map[string]cluster.Redacted
	// moved has the additional databases that come from a replaced link.
	moved []string
}

// command returns nil if the app has the link and its values already.
func (c *linkChange) command(by command.By) (command.Command, error) {
	config, err := c.Unseal(c.app.Key(), c.app.Config)
	if err != nil {
		return nil, err
	}
	refs, values, err := c.followers()
	if err != nil {
		return nil, err
	}
	unchanged, harmless := c.was.Variable == c.link.Variable && c.was.Pool == c.link.Pool, true
	for key := range c.urls {
		url := c.ownURL(key, config[key])
		values[key] = datarefs.Literal(url)
		unchanged = unchanged && slices.Contains(c.was.Variables(), key) && config[key] == url
		harmless = harmless && (config[key] == url || config[key] == "" && key != c.link.Variable) // to replace the values
	}
	sealed, err := refs.Seal(values)
	if err != nil {
		return nil, err
	}
	for key := range c.urls {
		if old := c.app.Config[key]; config[key] == values[key].Text() && old.Shared == 0 && old.Refers == nil {
			old.Links = sealed[key].Links
			sealed[key] = old // a preview compares ciphertexts
		}
	}
	change := command.LinkApp{By: by, App: c.app.Name, To: c.link.To, Variable: c.link.Variable, URL: sealed[c.link.Variable],
		Databases: map[string]cluster.Secret{}, Pool: c.link.Pool, Replace: c.request.Replace || harmless}
	for _, name := range c.link.Databases {
		change.Databases[name] = sealed[cluster.DatabaseVariable(name)]
	}
	for _, key := range append(c.link.Variables(), c.was.Variable) {
		delete(sealed, key)
	}
	if len(sealed) > 0 && c.st.Supports(cluster.LevelOrigins) {
		change.Followers = sealed
	} else if unchanged {
		return nil, nil
	}
	return change, nil
}

// ownURL returns the value for a variable of the link that has the value now.
func (c *linkChange) ownURL(key string, now cluster.Redacted) cluster.Redacted {
	switch {
	case now == "" || !slices.Contains(keptVariables(c.app, c.was, c.request), key):
		return c.pool.route(c.urls[key], c.link.Host)
	case c.link.Pool != c.was.Pool:
		return c.pool.route(now, c.link.Host)
	}
	return now
}

// followers returns the Resolver after the change, and the new values of the variables that refer to the link, or to the
// one that it replaces. It takes over the additional databases of that one. A shared variable that moves becomes the app's
// own, because the other apps of the project keep their database.
func (c *linkChange) followers() (*datarefs.Resolver, datarefs.Values, error) {
	before, err := datarefs.NewResolver(c.Plane, c.st, c.app)
	if err != nil {
		return nil, nil, err
	}
	have, err := before.Read(c.app.Config)
	if err != nil {
		return nil, nil, err
	}
	old, replaces := before.Replaced(have, c.link.Variable, c.st.LookupApp(c.link.To))
	for _, name := range old.Databases {
		if have[cluster.DatabaseVariable(name)].Uses(old.Host) && !slices.Contains(c.link.Databases, name) {
			c.moved, c.link.Databases = append(c.moved, name), append(c.link.Databases, name)
		}
	}
	after, err := before.WithLinks(c.link)
	if err != nil {
		return nil, nil, err
	}
	own := maps.Clone(have)
	maps.DeleteFunc(own, func(key string, _ datarefs.Value) bool { return c.app.Config[key].Shared != 0 })
	changed := after.Refresh(own, c.link.Host)
	if !replaces {
		return after, changed, nil
	}
	maps.Copy(have, changed)
	maps.Copy(changed, after.Move(have, old.Host, c.link.Host))
	return after, changed, c.checkFiles(after, old)
}

// checkFiles refuses to replace the link old if a mounted file would stay with its database. Only the Compose file writes
// those, and its next apply or a rollback would bring the old content back.
func (c *linkChange) checkFiles(after *datarefs.Resolver, old cluster.Link) error {
	paths, err := after.FilesLeftAt(old.Host, c.link.Host)
	if err != nil || paths == nil || !c.request.Replace { // the store refuses a request without Replace
		return err
	}
	return cluster.Conflict("link", "app %s was not linked to %s", c.app.Name, c.link.To).
		Because("its variables would move, but its mounted %s would stay with %s", strings.Join(paths, ", "), old.To).
		WithFixes(cluster.NewFix("change the database in the Compose file, which moves both, and apply it", "paas apply"),
			cluster.NewFix("or add a second link", "paas links add %s %s --as NAME", c.app.Name, c.link.To))
}
