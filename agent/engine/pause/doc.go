// Package pause generates a Linux program that sleeps forever. It needs no registry, compiler or library, and only a few
// pages of memory. The binary of paas would cost an image of its size.
package pause
