// Package outgoing restricts the connections that servers make to user-supplied addresses: alert targets, drains and
// identity providers. It checks each connection after DNS resolution, when the destination is certain. Only requests
// through a proxy are checked beforehand. Callers decide which users may supply an address. The package also explains
// connection errors to users.
package outgoing
