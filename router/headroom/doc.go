// Package headroom paces the garbage collector of a process that serves requests. A collection delays requests for tens
// of milliseconds, and with a small heap Go starts one every few seconds. So a busy process may keep more garbage, and
// returns the memory to the system when it is quiet again.
//
// Without visitors, it keeps less garbage than by default if its heap consists mostly of buffers, such as those of a
// backup. They have no pointers, so they add nothing to the cost of a collection.
package headroom
