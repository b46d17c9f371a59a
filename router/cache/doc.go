// Package cache is a shared HTTP cache (RFC 9111), in memory and on disk.
//
// Pure functions of the headers and the time decide whether a response may be stored and for how long (Judge), which
// entry matches a request (Request, Vary), whether it is still usable (Entry.At), and how it is served (Entry.Respond).
// Store holds entries up to a size limit, and Disk keeps copies of them across restarts.
//
// The package opens no connections: the router contacts replicas and names the releases that are live. An entry belongs
// to the release that produced it, and becomes unreachable when that release stops serving.
package cache
