package account

import (
	"context"
	"slices"

	"paas/cluster"
	"paas/ui/web"
)

type tokenRow struct {
	cluster.Token
	Here bool // this browser holds it
}

func askRevokeToken(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Tokens(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(t cluster.Token) bool { return string(t.ID) == v.Request.PathValue("token") })
	if i < 0 {
		return nil, cluster.NotFound("token", "token not found").Because("it has expired or has been revoked")
	}
	t, effect := all[i], "Every CLI login and CI job that uses it stops working immediately."
	if t.Session {
		effect = "That browser is signed out."
	}
	return web.Confirm(v.ClusterView("", "Tokens", tokensPage(v)), &web.Confirmation{Question: "Revoke " + t.Name + "?",
		Text:   []string{effect, "It was created by " + t.CreatedBy + " on " + t.CreatedAt.UTC().Format("2 January 2006, 15:04 UTC") + "."},
		Action: "/tokens/" + string(t.ID) + "/revoke", Button: "Revoke", Keep: "Cancel", Back: tokensPage(v), Risky: true},
		"paas token revoke "+string(t.ID)), nil
}

func revokeToken(ctx context.Context, v *web.Visit) (string, error) {
	return tokensPage(v), v.API.RevokeToken(ctx, cluster.TokenID(v.Request.PathValue("token")))
}

// ownTokens returns the tokens and sessions of the signed-in user.
func ownTokens(ctx context.Context, v *web.Visit) (rows []tokenRow, err error) {
	all, err := v.API.Tokens(ctx)
	for _, t := range all {
		if t.User == v.Actor.User && !t.Expired(v.Now) {
			rows = append(rows, tokenRow{t, t.ID == v.Actor.Token})
		}
	}
	return rows, err
}

// tokensPage returns the URL of the page that lists all tokens that the user may revoke.
func tokensPage(v *web.Visit) string {
	if v.May("create-user", "") {
		return "/people"
	}
	return "/account"
}
