// Package router is the data plane: it terminates TLS for every routed host name, chooses a healthy replica, and
// streams requests and responses.
//
// It owns its listeners, the last route table (kept on disk, so that a restarted router serves before it reaches a
// server), the certificates of the table's hosts, and the balancing state of each replica. It never decides where
// replicas run and never talks to the store: tables arrive through SetRoutes, and certificate storage through
// Config.Certificates.
//
// A request passes these files:
//
//	TCP: listen.go (PROXY protocol, TLS, ALPN) → http1_*.go or http2_*.go
//	UDP: http3_*.go (QUIC)
//	  → admit.go (host, rules, limits) → cache_*.go → forward.go (queue.go, retries) → container
//
// The packages below it are:
//
//	wire      parses and writes HTTP messages
//	socket    TCP connections, and the sweeper that enforces the timeouts of progress.go
//	access    address lists, rate limits, basic authentication, trusted proxies
//	cache     decides which responses are cacheable, and stores them
//	upstream  balancing, connections to replicas, ejection
//	tcp       public TCP ports
//	udp       public UDP ports, and the flows of links
//	certs     obtains and serves certificates
//	statedir  the files that survive a restart
//
// While a needed replica starts, requests wait in their app's queue rather than in the running replicas. DESIGN.md
// explains why.
//
// Draining relies on one invariant: a request holds a count on its replica, and a replica that has left the table
// takes no new holders. So once Status reports a table's index, a replica outside that table with no count in InFlight
// never gets another request.
package router
