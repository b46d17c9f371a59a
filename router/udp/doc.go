// Package udp forwards datagrams, for the public UDP ports of a router and for links.
//
// A flow is the traffic between one socket of a client and one destination. It has its own Conn to a replica, so the
// replica can tell clients apart by their source ports. On the replica's node that is a UDP socket, and from any other
// node it is a tunnel. A Table limits and expires flows, and gives a flow a new Conn when its replica stops serving.
package udp
