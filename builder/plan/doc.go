// Package plan decides how a source tree is built and started, and explains that to its author. A push, "paas builds explain"
// and the dashboard's inspection all use it. It reads only the tree.
package plan
