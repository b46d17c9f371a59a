// Package auth holds the commands for login, contexts, tokens, users, app access and the identity provider.
package auth
