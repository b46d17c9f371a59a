// Package pressure measures the memory of containers, and kills one before its host runs out of memory.
//
// The kernel's OOM killer acts only after it has dropped the code of all programs from the page cache, which stalls the
// host for seconds or minutes. It also knows no reservations.
package pressure
