// Package identitytest makes CAs, node identities and certificates for tests. An error fails the test.
package identitytest
