// Package diskcheck tests whether the file systems under volumes accept writes.
//
// A test writes one block to an unnamed file in the volume's directory and syncs it, so the app sees no file. Volumes
// on the same file system share a test. A system call on a hung disk cannot be interrupted, so each volume has at most
// one test in progress, and nothing waits for it: its age shows that the disk hangs.
package diskcheck
