// Package offers gives volumes access to the directories that root has offered on this node, and to nothing else.
//
// The list is a file in the data directory, which no API call changes. A directory is opened one name at a time, without
// following symbolic links, and that descriptor is bind-mounted at a path that only root can change: its pin. Docker and
// the agent get only the pin, so a link that appears after the check has no effect. Pins are outside Docker's volumes and
// the data directory, because removing one of those would delete the files through the mount.
package offers
