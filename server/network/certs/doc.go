// Package certs manages domains and TLS certificates: uploaded ones, the wildcard certificate that the leader orders
// by DNS, and the storage that routers share for their own ACME orders.
package certs
