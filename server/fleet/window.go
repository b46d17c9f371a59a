package fleet

import "time"

// sample is a value with the time of its report. Times are offsets from Loads.since, so that samples hold no pointers
// for the garbage collector to scan.
type sample[T any] struct {
	at    time.Duration
	value T
}

// window is a ring buffer of samples, oldest first. The zero value is empty.
type window[T any] struct {
	buf     []sample[T] // its length is a power of two
	head, n int
}

// get returns sample i, counted from the oldest.
func (w *window[T]) get(i int) *sample[T] { return &w.buf[(w.head+i)&(len(w.buf)-1)] }

// newest returns the last sample. The window must not be empty.
func (w *window[T]) newest() *sample[T] { return w.get(w.n - 1) }

func (w *window[T]) push(at time.Duration, value T) {
	if w.n == len(w.buf) {
		grown := make([]sample[T], max(2, 2*w.n))
		for i := range w.n {
			grown[i] = *w.get(i)
		}
		w.buf, w.head = grown, 0
	}
	w.n++
	*w.newest() = sample[T]{at, value}
}

// drop removes the n oldest samples.
func (w *window[T]) drop(n int) { w.head, w.n = (w.head+n)&(len(w.buf)-1), w.n-n }

// expired returns the number of samples that are at least d old, which is the index of the first recent one.
func (w *window[T]) expired(now, d time.Duration) int {
	if d < stableWindow/2 { // search from the nearer end, which touches less memory
		i := w.n
		for i > 0 && now-w.get(i-1).at < d {
			i--
		}
		return i
	}
	i := 0
	for i < w.n && now-w.get(i).at >= d {
		i++
	}
	return i
}

// active reports whether there is a sample that is less than d old.
func (w *window[T]) active(now, d time.Duration) bool { return w.n > 0 && now-w.newest().at < d }
