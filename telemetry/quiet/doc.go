// Package quiet stops the databases' libraries from printing and from lowering GOMAXPROCS during initialization. They
// would do so in every process of this program, including the CLI. Go initializes packages in the order of their names,
// each as soon as its imports are initialized. This package imports so little that it comes first.
package quiet
