package logs

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster/logline"
)

// droppedField holds the number of lines that a notice stands for.
const droppedField = "left_out"

// flush writes the batch to the spool. It adds a notice of rate-limited lines for replicas that have been quiet since,
// or for all replicas if all is set.
func (o *Collector) flush(all bool) {
	streams := o.takeBatch(all)
	if o.requests != nil {
		streams = append(streams, o.requests()...)
	}
	if len(streams) == 0 {
		return
	}
	text, err := cbor.Marshal(streams)
	if err == nil {
		err = o.spool.add(append([]byte{recordLines}, text...))
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case err != nil && !o.failing:
		o.log.Error("cannot write the log spool; dropping replica and request logs", "err", err)
	case err == nil && o.failing:
		o.log.Info("the log spool is writable again")
	}
	o.failing = err != nil
	for _, s := range streams {
		container := labelOf(s.Labels, "container")
		r := o.readers[container]
		if r == nil {
			continue // a request log, or a removed container
		}
		o.read[container] = s.Lines[len(s.Lines)-1].At
		if err != nil {
			r.unspooled += countLines(s.Lines)
		}
	}
}

// takeBatch empties the batch, and returns its lines with the notices that are due.
func (o *Collector) takeBatch(all bool) []logline.Stream {
	o.mu.Lock()
	defer o.mu.Unlock()
	var streams []logline.Stream
	for container, s := range o.batch {
		r := o.readers[container]
		if r != nil && r.unspooled > 0 {
			notice := droppedNotice(r.unspooled, timeOf(o.read[container]), "the node could not write to its disk")
			s.Lines, r.unspooled = slices.Insert(s.Lines, 0, notice), 0
		}
		if r != nil && r.quota.left > 0 && (all || time.Since(r.quota.leftLast) > time.Second) {
			left, at := r.quota.told()
			s.Lines = append(s.Lines, rateNotice(left, at, r.quota.most))
		}
		if len(s.Lines) > 0 {
			streams = append(streams, *s)
		} else if r == nil || r.quota.left == 0 {
			delete(o.batch, container)
		}
		s.Lines = nil
	}
	o.size = 0
	close(o.taken)
	o.taken = make(chan struct{})
	return streams
}

// countLines returns the number of lines that the replica printed. A notice counts as the lines that it stands for.
func countLines(lines []logline.Entry) (n int) {
	for _, l := range lines {
		if dropped, err := strconv.Atoi(labelOf(l.Fields, droppedField)); err == nil {
			n += dropped
		} else {
			n++
		}
	}
	return n
}

// droppedNotice returns the line that reports n dropped lines, the newest of which has the time at.
func droppedNotice(n int, at time.Time, reason string) logline.Entry {
	return logline.Entry{At: at.UnixNano(), Fields: []string{"level", "warn", droppedField, strconv.Itoa(n)},
		Text: fmt.Sprintf("… %s lines dropped: %s", thousands(n), reason)}
}

func rateNotice(n int, at time.Time, limit lineRate) logline.Entry {
	return droppedNotice(n, at,
		fmt.Sprintf("the rate exceeds %s lines or %d MiB per second", thousands(int(limit.lines)), int(limit.bytes)>>20))
}
