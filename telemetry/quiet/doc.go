// Package quiet prepares the process for the initialization of libraries, which every command pays for. It stops those of
// the databases from printing and from lowering GOMAXPROCS, and postpones the first garbage collection.
//
// Go initializes packages in the order of their names, each as soon as its imports are initialized. This package imports
// so little that it comes before those libraries.
package quiet
