// Package reach tests from this machine whether visitors reach the routers of a cluster, for paas install and paas doctor.
package reach
