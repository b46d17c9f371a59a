// Package engine is the agent's interface to the container engine: the operations that it needs (Runtime), their
// implementation on Docker, and the firewall around containers. It makes no decisions about replicas.
//
// It never touches a container, volume, network or netfilter table without the cluster's label or name, and no user
// input becomes a Docker option.
package engine
