// Package api tests what must hold across all routes and dashboard forms of a whole server: bad input changes nothing,
// each route requires its role, agents see no secret, and every way to a change has the same verdict.
package api
