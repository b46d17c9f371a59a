// Package offsite turns on the backups of volumes once the cluster has a bucket, and finds the data that the loss of one
// node would destroy.
package offsite
