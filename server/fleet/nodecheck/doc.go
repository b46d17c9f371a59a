// Package nodecheck asks a node to test its host, for paas doctor. It stores nothing.
package nodecheck
