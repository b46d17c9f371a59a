// Package dist reads a release of paas from a directory or over HTTP, for "paas install" and "paas cluster upgrade".
package dist
