// Package auth authenticates requests, and manages users, roles, tokens, sessions, second factors and single sign-on.
// Package api decides what an authenticated actor may call.
package auth
