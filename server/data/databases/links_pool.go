package databases

import (
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/data/nodeio"
	"paas/services"
)

// poolChoice is the decision whether a link goes through the connection pool of its database.
type poolChoice struct {
	used bool
	// recipe is nil if the link's target has no pool.
	recipe *services.Recipe
}

// choosePool returns the choice of a request. Without one, the link that has the variable now decides, so that an app
// keeps its pool when it moves to a restored database.
func choosePool(st *cluster.State, app, to *cluster.App, variable string, in api.CreateLink) (poolChoice, error) {
	_, recipe, err := nodeio.ServiceIn(st, to.Name)
	if services.HasPool(st, to) {
		used := slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return l.Pool && (l.To == to.Name || l.Variable == variable) })
		if in.Pool != nil {
			used = *in.Pool
		}
		return poolChoice{used, recipe}, err
	}
	switch {
	case in.Pool == nil || !*in.Pool:
		return poolChoice{}, nil
	case err != nil || !recipe.OffersPool():
		return poolChoice{}, cluster.Invalid("link", "the link was not changed").Because("%s is not a Postgres database", to.Name).
			WithoutFlag("pool")
	}
	return poolChoice{}, cluster.Conflict("link", "the link was not changed").Because("%s has no connection pool yet", to.Name).
		WithFix("install one, which restarts the database", "paas databases upgrade %s --extensions %s", to.Name, services.PoolExtension)
}

// route returns a URL of the database at host with the chosen port.
func (c poolChoice) route(url cluster.Redacted, host cluster.Hostname) cluster.Redacted {
	switch {
	case c.recipe == nil:
		return url
	case c.used:
		return c.recipe.PooledURL(url, host)
	}
	return c.recipe.DirectURL(url, host)
}
