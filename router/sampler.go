package router

import (
	"math"
	"math/rand/v2"
	"time"
)

const (
	// completeRate is the number of requests per second, and in a burst, up to which all are logged.
	completeRate = 1000
	// maxSampleRate limits the requests that one line stands for.
	maxSampleRate = 100
)

// sampler chooses the requests to log. Storing a line costs more CPU time than forwarding its request, and comes in bursts
// that delay other requests. So above completeRate, the lines per second fall as the requests rise: 500 of 2,000, and 100
// of 10,000.
type sampler struct {
	began time.Time // of the window, which ends after a second or after completeRate requests
	count int       // of the requests in the window
	rate  int       // the sample rate that follows from the previous window
}

// sample returns the number of requests that this one stands for in the log, or 0 to leave it out.
func (s *sampler) sample(now time.Time) int {
	if elapsed := now.Sub(s.began); elapsed >= time.Second || s.count == completeRate {
		load := float64(s.count) / completeRate / max(elapsed, time.Millisecond).Seconds()
		s.began, s.count, s.rate = now, 0, int(min(max(math.Ceil(load*load), 1), maxSampleRate))
	}
	s.count++
	if s.rate > 1 && rand.N(s.rate) != 0 { // a fixed stride could miss one of two alternating clients
		return 0
	}
	return s.rate
}
