// Package volumemark distinguishes a volume that is legitimately empty from a volume that has lost its data.
//
// A mark records the identity of a volume's directory (inode and birth time), and whether it had data. It is a file
// next to that directory, in Docker's directory for the volume. Thus containers never see it, Docker still copies an
// image's files into an empty volume, the mark survives an unmounted disk or the loss of paas's own data, and it is
// deleted with the volume.
package volumemark
