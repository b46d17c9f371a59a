// Package headroom paces the garbage collector of a process that serves requests. A collection delays requests for tens
// of milliseconds, and with a small heap Go starts one every few seconds. So a busy process may keep more garbage, and
// returns the memory to the system when it is quiet again.
package headroom
