// Package control is the base of the server's features.
//
// A Plane gives a feature the cluster state, the encryption of secrets and this server's place in the cluster. A Part
// lists the loops, routes and API services that a feature adds to the server. Peering carries requests between servers,
// and Report streams the progress of long work to a client. The package holds no state of any feature.
package control
