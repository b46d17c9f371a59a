// Package adoption lets an owner take over the volumes that a lost cluster has left on the nodes of this one.
//
// Nodes are asked for them on request and never report them, so no loop can mistake one for a volume of this cluster,
// whose IDs are the same.
package adoption
