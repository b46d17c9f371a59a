// Package architecture tests the rules of CONTRIBUTING.md that a machine can check, on the source of the whole module.
package architecture
