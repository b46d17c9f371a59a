// Package namesearch finds a name in the memory and the files of a stopped component, for tests. It follows every
// field, so that new caches are checked, too.
package namesearch
