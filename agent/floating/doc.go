// Package floating keeps a floating IP address on one working router, as VRRP does.
//
// The routers elect the holder among themselves, so the address stays served without the cluster's quorum. Each one
// streams adverts to the others over the port between hosts, and a backup takes over when the holder falls silent.
// [election] has those rules, and does no I/O.
//
// Two things go beyond VRRP, and limit the time for which two hosts have the address:
//
//   - The address is a lease, which the kernel ends unless the holder renews it. A paas that was killed or paused
//     therefore loses it.
//   - The network is a witness. A router that hears only a minority of the others cannot tell whether they are down or
//     it is cut off. It takes the address only if no host responds for it, and gives it up when one does. The first
//     holder asks too, so that a mistyped address is not taken from another machine.
//
// On a cloud's network, a hook moves the address instead of ARP and neighbor advertisements.
package floating
