// Package fakes3 is an S3 bucket in memory, for tests.
package fakes3
