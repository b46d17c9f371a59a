// Package entry deals with the ways in which visitors find a working router: a floating address, DNS records that follow
// the routers, or a load balancer.
//
// It maintains the DNS records, and describes whichever way is in use. The routers themselves move the floating address
// (package agent/floating) and respond to load balancers (package router).
package entry
