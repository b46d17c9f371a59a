// Package signin signs users in through an identity provider, with OpenID Connect's authorization code flow and PKCE,
// or through a GitHub OAuth app.
//
// The provider's address and responses are untrusted, so destinations, response sizes and waits are limited. The
// package caches only the discovery document; the caller keeps the Attempt between the two steps of a login.
package signin
