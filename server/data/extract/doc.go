// Package extract reads the backup of one volume or database from a bucket. It needs no cluster, and runs on every system for
// which there is a client. It never writes to the bucket.
package extract
