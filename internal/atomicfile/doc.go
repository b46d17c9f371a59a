// Package atomicfile replaces files atomically and durably: it writes a temporary file, syncs it, renames it, and syncs
// the directory. After a crash, a file has either its old content or its new one.
package atomicfile
