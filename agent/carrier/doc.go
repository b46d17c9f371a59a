// Package carrier relays the bytes of links in a separate process, so that open connections survive a restart or crash
// of the agent.
//
// The agent authorizes a connection, opens both sides, and passes the two sockets to its carrier (Client). The carrier
// (Serve) makes no decisions and holds no key of the cluster. Once its agent is gone, it exits after its last
// connection. The next agent starts a new carrier, so a carrier only talks to its own version.
//
// A socket to another host comes with a secret that both agents derived from their TLS session. The two carriers run
// TLS 1.3 on it, with a key made from that secret.
package carrier
