// Package snapshot writes a crash-consistent tar of a volume's directory, and extracts it. It also imports
// the archives of users, and reads and writes single files.
//
// Write first reads everything while the replica runs. Then it freezes the replica and appends the changes: a later
// entry replaces an earlier one, and an entry with the PAX record PAAS.removed deletes one. The result equals the
// directory after a crash of the replica at that moment. WriteIncrement does the same for a backup, and omits the files
// that the last one has.
//
// Directories, files, symbolic links and hard links keep their owners, modes and times. Sockets, pipes, devices and
// extended attributes are omitted. No link is followed out of the directory.
package snapshot
