// Package outgoing restricts the connections that servers make to user-supplied addresses, such as Git sources, drains,
// identity providers and registries. It checks each connection after DNS resolution, when the destination is certain.
// Only those that a proxy or Docker makes are checked beforehand. Callers decide which users may supply an address. The
// package also explains connection errors to users.
package outgoing
