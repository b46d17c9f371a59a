// Package dnsprovider changes records at DNS providers: TXT records for ACME dns-01 challenges, and the A and AAAA records
// of routers. Every request passes the guard of package outgoing.
//
// That rules out lego, which finds zones with its own resolver, and libdns' provider for Route 53, which takes no HTTP
// client; they would also add 4.4 MB and 3.0 MB to the binary.
package dnsprovider
