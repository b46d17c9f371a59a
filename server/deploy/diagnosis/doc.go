// Package diagnosis derives the likely fixes of a failed build or deployment. Its functions are pure.
package diagnosis
