// Package signintest runs an OpenID Connect provider for tests.
package signintest
