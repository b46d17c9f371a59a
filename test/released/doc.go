// Package released gives tests the data that released versions stored. README.md describes it.
package released
