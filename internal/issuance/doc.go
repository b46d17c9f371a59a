// Package issuance decides whether a public certificate may be ordered for a host name now: whether the name points to
// this cluster, and whether the CA's rate limits allow it. Routers check before each order. Servers use it to explain
// to users why a certificate is missing.
package issuance
