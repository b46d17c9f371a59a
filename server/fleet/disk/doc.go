// Package disk shows what uses the disk of a server, and deletes what can be built or pulled again. Package fleet decides
// when that happens automatically, and the log store limits itself.
package disk
