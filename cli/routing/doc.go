// Package routing holds the commands for domains, certificates, traffic rules, the cache, maintenance mode and links.
package routing
