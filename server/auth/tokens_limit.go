package auth

import (
	"context"
	"slices"

	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// maxUserTokens limits the stored tokens of one user. Commands do not check it, so that earlier logs replay.
const maxUserTokens = 1000

// tokensOf returns the tokens that count toward a user's limit. Those of CI jobs do not.
func tokensOf(st *cluster.State, user cluster.UserName) (all []*cluster.Token) {
	for t := range st.Tokens() {
		if t.User == user && t.Rule == "" {
			all = append(all, t)
		}
	}
	return all
}

// checkTokenLimit refuses a new token if its user has too many. An owner can always invite the user again.
func checkTokenLimit(st *cluster.State, t *cluster.Token) error {
	if t.User == "" || t.Rule != "" || t.Invited || len(tokensOf(st, t.User)) < maxUserTokens {
		return nil
	}
	return cluster.Errorf(cluster.KindConflict, "token_limit", "nothing was created").
		Because("%s has reached the limit of %d tokens, sessions and login links", t.User, maxUserTokens).
		WithDetails("revoke some", "paas token list")
}

// trimSessions ends the oldest other session of a user who is over the limit. Refusing the new one would lock them out.
func (s *tokenService) trimSessions(ctx context.Context, made *cluster.Token) {
	all := tokensOf(s.Store.State(), made.User)
	if len(all) <= maxUserTokens {
		return
	}
	if all = slices.DeleteFunc(all, func(t *cluster.Token) bool { return !t.Session || t.ID == made.ID }); len(all) == 0 {
		return
	}
	oldest := slices.MinFunc(all, func(a, b *cluster.Token) int { return a.CreatedAt.Compare(b.CreatedAt) })
	if _, err := s.Store.Propose(ctx, command.RevokeToken{By: control.Platform(), ID: oldest.ID}); err != nil {
		s.Log.Warn("failed to end the oldest session of a user", "user", made.User, "err", err)
	}
}
