// Package visit signs and verifies the tickets with which users visit apps that require sign-in.
//
// A router gives a new browser a random cookie, and redirects it to the dashboard with the hash of that cookie. The
// dashboard redirects a signed-in user back with a short-lived code, which the router exchanges for a session cookie.
// Code and cookie are valid only for one app, at one address, and together with the random cookie. A leaked code is
// therefore useless, and no one can sign another's browser in to their own account.
package visit
