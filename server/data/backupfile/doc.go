// Package backupfile reads and writes the files of "paas backup create". It needs no server, so the CLI can verify a
// backup on every operating system.
package backupfile
