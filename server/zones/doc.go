// Package zones adds and removes TXT records at DNS providers, for ACME dns-01 challenges. It calls the providers' APIs
// directly, because it needs only a few requests and their SDKs are large.
package zones
