// Package version has the version number of paas, orders its versions, and knows which versions of Go may build it.
package version
