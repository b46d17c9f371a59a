// Package recovery backs up the cluster state with the repositories and images that apps need, and brings a lost cluster
// back from such a backup.
//
// A Manager writes backup files on request, and scheduled backups to the bucket while its server leads. The functions that
// read a backup need no server. They prepare the state of the restored cluster, and package server turns that into a data
// directory. Package volumes then refills the volumes that no node has any more.
package recovery
