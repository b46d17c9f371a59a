// Package volumemark tells a volume that is rightly empty from one that has lost its data.
//
// A mark records which directory a volume was (inode and birth time), and whether it had data. It is a file next to
// that directory, in Docker's folder of the volume. So images never see it, Docker still copies their files into an
// empty volume, it stays when a disk below it is not mounted or paas loses its own data, and it goes with the volume.
package volumemark
