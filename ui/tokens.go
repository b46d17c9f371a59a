package ui

import (
	"context"
	"slices"

	"paas/cluster"
)

type tokenRow struct {
	cluster.Token
	Here bool // this browser holds it
}

// ownTokens returns the tokens and sessions of the signed-in user.
func (v *visit) ownTokens(ctx context.Context) (rows []tokenRow, err error) {
	all, err := v.api.Tokens(ctx)
	for _, t := range all {
		if t.User == v.actor.User && !t.Expired(v.now) {
			rows = append(rows, tokenRow{t, t.ID == v.actor.Token})
		}
	}
	return rows, err
}

// tokensPage returns the URL of the page that lists all tokens that the user may revoke.
func (v *visit) tokensPage() string {
	if v.may("create-user", "") {
		return "/people"
	}
	return "/account"
}

func askRevokeToken(ctx context.Context, v *visit) (*view, error) {
	all, err := v.api.Tokens(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(t cluster.Token) bool { return string(t.ID) == v.request.PathValue("token") })
	if i < 0 {
		return nil, cluster.NotFound("token", "token not found").Because("it has expired or has been revoked")
	}
	t, effect := all[i], "Every CLI login and CI job that uses it stops working immediately."
	if t.Session {
		effect = "That browser is signed out."
	}
	return confirm(v.clusterView("", "Tokens", v.tokensPage()), &confirmation{Question: "Revoke " + t.Name + "?",
		Text:   []string{effect, "It was created by " + t.CreatedBy + " on " + t.CreatedAt.UTC().Format("2 January 2006, 15:04 UTC") + "."},
		Action: "/tokens/" + string(t.ID) + "/revoke", Button: "Revoke", Keep: "Cancel", Back: v.tokensPage(), Risky: true},
		"paas token revoke "+string(t.ID)), nil
}

func revokeToken(ctx context.Context, v *visit) (string, error) {
	return v.tokensPage(), v.api.RevokeToken(ctx, cluster.TokenID(v.request.PathValue("token")))
}
