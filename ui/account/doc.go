// Package account has the pages for signing in, the user's own account, other users, tokens and single sign-on.
package account
