package router

import (
	"bytes"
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

// badge stands for a replica in cookies. All routers make the same one, and it tells nothing of where the replica
// is. A client that makes one up chooses among the replicas that it may reach anyway.
func badge(a cluster.AllocationID) string {
	sum := sha256.Sum256([]byte("sticky " + a))
	return hex.EncodeToString(sum[:8])
}

// badges returns the replicas of a route by badge; nil if its app does not want sessions to be sticky.
func (rt *route) badges() map[string]*upstream.Replica {
	if rt.Traffic == nil || !rt.Traffic.Sticky {
		return nil
	}
	all := make(map[string]*upstream.Replica, len(rt.Upstreams))
	for _, u := range rt.pool.All() {
		all[badge(u.Allocation)] = u
	}
	return all
}

// stay holds the replica that the client's cookie names; nil if there is none, or it cannot take the request now.
// The client goes to another one then, and stays there.
func (r *Router) stay(ex *exchange, skip []*upstream.Replica) *upstream.Replica {
	if ex.badge == "" {
		return nil
	}
	rt := r.table.Load().route(ex.host)
	if rt == nil {
		return nil
	}
	u := rt.sticky[ex.badge]
	if u == nil || slices.Contains(skip, u) || u.Unavailable(time.Now()) || u.Full() || !u.Hold() {
		return nil
	}
	return u
}

// readBadge finds the badge in a request's cookies.
func readBadge(cookies []byte) string {
	for pair := range bytes.SplitSeq(cookies, []byte(";")) {
		if name, value, _ := bytes.Cut(bytes.TrimSpace(pair), []byte("=")); string(name) == stickyCookie {
			return string(value)
		}
	}
	return ""
}

// stickTo returns the cookie that goes with an answer; "" if the client has it already, or need not have one.
// What caches may give to others carries none.
func (ex *exchange) stickTo(h *wire.Head) string {
	if !ex.sticks || ex.replica == "" || shared(h) {
		return ""
	}
	b := badge(ex.replica)
	if b == ex.badge {
		return ""
	}
	cookie := stickyCookie + "=" + b + "; Path=/; HttpOnly; SameSite=Lax"
	if ex.scheme == "https" {
		cookie += "; Secure"
	}
	return cookie
}

// shared reports whether an answer says that caches may give it to all clients.
func shared(h *wire.Head) bool {
	for _, f := range h.Fields { // there may be several
		if !f.Is("cache-control") {
			continue
		}
		if control := bytes.ToLower(f.Value); bytes.Contains(control, []byte("public")) || bytes.Contains(control, []byte("s-maxage")) {
			return true
		}
	}
	return false
}

// stick adds the cookie to an answer over HTTP/1.
func (s *client1) stick(out []byte, h *wire.Head) []byte {
	if cookie := s.ex.stickTo(h); cookie != "" {
		return wire.AppendField(out, []byte("Set-Cookie"), []byte(cookie))
	}
	return out
}

// stick adds the cookie to an answer over HTTP/2 and later.
func (st *stream) stick(block []byte, h *wire.Head) []byte {
	if cookie := st.ex.stickTo(h); cookie != "" {
		return wire.AppendPair(block, []byte("set-cookie"), []byte(cookie))
	}
	return block
}
