package router

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"paas/cluster"
	"paas/router/upstream"
	"paas/router/wire"
)

// stickyCookie names the replica that a browser stays with.
const stickyCookie = "paas_replica"

// replicaToken returns the cookie value for a replica. It is the same on all routers and does not reveal the replica's
// address. A forged value can only choose among replicas that the client may reach anyway.
func replicaToken(a cluster.AllocationID) string {
	sum := sha256.Sum256([]byte("sticky " + a))
	return hex.EncodeToString(sum[:8])
}

// replicasByToken indexes the replicas of a route by token. It returns nil if the app has no sticky sessions.
func (rt *route) replicasByToken() map[string]*upstream.Replica {
	if rt.Traffic == nil || !rt.Traffic.Sticky {
		return nil
	}
	all := make(map[string]*upstream.Replica, len(rt.Upstreams))
	for _, u := range rt.pool.All() {
		all[replicaToken(u.Allocation)] = u
	}
	return all
}

// holdSticky holds the replica that the client's cookie names. It returns nil if there is none or it cannot take the
// request; the client then moves to another replica and stays there.
func (r *Router) holdSticky(ex *exchange, skip []*upstream.Replica) *upstream.Replica {
	if ex.token == "" {
		return nil
	}
	rt := r.table.Load().routeOf(ex)
	if rt == nil {
		return nil
	}
	u := rt.sticky[ex.token]
	if u == nil || slices.Contains(skip, u) || u.Unavailable(time.Now()) || u.Full() || !u.Hold() {
		return nil
	}
	return u
}

// readToken returns the replica token in a Cookie header.
func readToken(cookies []byte) string {
	for pair := range bytes.SplitSeq(cookies, []byte(";")) {
		if name, value, _ := bytes.Cut(bytes.TrimSpace(pair), []byte("=")); string(name) == stickyCookie {
			return string(value)
		}
	}
	return ""
}

// affinityCookie returns the Set-Cookie value for a response, or "" if the client has it or needs none. Responses that
// shared caches may store get none.
func (ex *exchange) affinityCookie(h *wire.Head) string {
	if !ex.sticks || ex.replica == "" || shared(h) {
		return ""
	}
	b := replicaToken(ex.replica)
	if b == ex.token {
		return ""
	}
	cookie := stickyCookie + "=" + b + "; Path=" + cmp.Or(ex.route.Path, "/") + "; HttpOnly; SameSite=Lax"
	if ex.scheme == "https" {
		cookie += "; Secure"
	}
	return cookie
}

// shared reports whether a response is marked for shared caches.
func shared(h *wire.Head) bool {
	for _, f := range h.Fields { // there may be several
		if !f.Is("cache-control") {
			continue
		}
		if control := bytes.ToLower(f.Value); bytes.Contains(control, []byte("public")) ||
			bytes.Contains(control, []byte("s-maxage")) {
			return true
		}
	}
	return false
}

// appendAffinity adds the cookie to an HTTP/1 response.
func (s *http1Conn) appendAffinity(out []byte, h *wire.Head) []byte {
	if cookie := s.ex.affinityCookie(h); cookie != "" {
		return wire.AppendField(out, []byte("Set-Cookie"), []byte(cookie))
	}
	return out
}

// appendAffinity adds the cookie to an HTTP/2 or HTTP/3 response.
func (st *stream) appendAffinity(block []byte, h *wire.Head) []byte {
	if cookie := st.ex.affinityCookie(h); cookie != "" {
		return wire.AppendPair(block, []byte("set-cookie"), []byte(cookie))
	}
	return block
}
