// Package domains has the pages for domains, ports and certificates.
package domains
