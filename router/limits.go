package router

import (
	"cmp"
	"time"

	"paas/cluster"
)

// Limits bounds what clients and replicas may do. Zero fields get the default
// in brackets; none can be switched off.
type Limits struct {
	Handshake   time.Duration // TLS handshake, a missing certificate's issue included (10 s; see handshakeStretch)
	Header      time.Duration // request head, from its first byte or the start of a connection without SNI (10 s)
	HeaderBytes int           // request head (32 KiB)
	// InFlight is how many requests of one app may be in flight, including those that wait for a replica. Further ones
	// get 503 (4,096; see InFlightFor).
	InFlight int
	// Connections limits the WebSockets and event streams of all apps (8,192), and AppConnections those of an app without
	// a limit of its own (4,096; see LimitsFor).
	Connections, AppConnections int
	// QueuedHandshakes is how many TLS handshakes may wait for a processor. Further ones fail (8,192; see LimitsFor).
	QueuedHandshakes int
	// KeepAlive closes client connections that carry no request (60 s).
	KeepAlive time.Duration
	// Connect bounds one dial to a replica (3 s: two SYNs are lost before it ends).
	Connect time.Duration
	// Reach bounds one dial to a replica on another host, and whatever leads there
	// (1.5 s: one SYN is lost before it ends).
	Reach time.Duration
	// FirstByte counts from the end of the request to the head of the answer (30 s: Heroku's H12).
	FirstByte time.Duration
	// Wake is how long a request waits for the first replica of an app that was asleep or
	// is starting (30 s: as long as a replica may take to answer).
	Wake time.Duration
	// Slot limits how long a request waits for a starting replica while all others are full. Then
	// it goes to one of those (15 s).
	Slot time.Duration
	// Silence is how long a replica may leave all that it is asked without an answer
	// until it is pinged, and as long again until it is left out (1 s).
	Silence time.Duration
	// Idle ends an exchange, upgraded ones excepted, in which neither side sent a
	// byte, or the client took nothing of the answer: one write is at most 32 KiB
	// (55 s: Heroku's rolling window).
	Idle time.Duration
	// UpstreamIdle closes unused connections to replicas. It is shorter than what
	// common application servers allow (gunicorn 2 s, Node and uvicorn 5 s), so
	// that we, not they, end a connection: a POST, which nobody may repeat, then
	// hardly ever meets a connection that is being closed. A new one costs 0.1 ms
	// on the same host (1.5 s).
	UpstreamIdle time.Duration
	// Shutdown is how long requests may go on after Run was told to end (10 s).
	Shutdown time.Duration
}

// perRequest is what one in flight takes of this process, and at most of it: two
// connections with their buffers and goroutines (TestConnectionsAreCheap).
const perRequest = 60 << 10

// InFlightFor is the Limits.InFlight that keeps one app's requests within an eighth
// of a machine's memory: 1,092 on 512 MB. No machine gets more than the default,
// whose connections take 8,192 descriptors, or less than 256.
func InFlightFor(memoryBytes int64) int {
	return int(min(4096, max(256, memoryBytes/8/perRequest)))
}

// LimitsFor returns the limits for a host's memory and the process's limit of open files. Long-lived connections get a
// quarter of the memory, and 7/8 of the files at two each. One app leaves a part of both to the others, and stays well
// below the 28,232 local ports from which Linux connects to one replica. Queued handshakes get an eighth of the memory,
// each counted like a request.
func LimitsFor(memoryBytes int64, openFiles uint64) Limits {
	byMemory, byFiles := max(512, memoryBytes/4/perRequest), int64(min(openFiles, 1<<30)*7/16)
	return Limits{InFlight: InFlightFor(memoryBytes), Connections: int(min(byMemory, byFiles)),
		AppConnections: int(min(byMemory/2, byFiles*15/16, 20_000)), QueuedHandshakes: int(byMemory / 2)}
}

// minProgress is what an unanswered request must bring per Limits.Idle while more than
// half of Limits.InFlight is in use. It is far below any real upload and far above
// what slow-body tools send. With room to spare a slow client costs the others nothing.
const minProgress = 1024

// WithDefaults returns l with a default for each zero field.
func (l Limits) WithDefaults() Limits {
	return Limits{
		Handshake:        cmp.Or(l.Handshake, 10*time.Second),
		Header:           cmp.Or(l.Header, 10*time.Second),
		HeaderBytes:      cmp.Or(l.HeaderBytes, 32<<10),
		InFlight:         cmp.Or(l.InFlight, 4096),
		Connections:      cmp.Or(l.Connections, 8192),
		AppConnections:   cmp.Or(l.AppConnections, 4096),
		QueuedHandshakes: cmp.Or(l.QueuedHandshakes, 8192),
		KeepAlive:        cmp.Or(l.KeepAlive, 60*time.Second),
		Connect:          cmp.Or(l.Connect, 3*time.Second),
		Reach:            cmp.Or(l.Reach, 1500*time.Millisecond),
		FirstByte:        cmp.Or(l.FirstByte, cluster.DefaultTimeout),
		Wake:             cmp.Or(l.Wake, 30*time.Second),
		Slot:             cmp.Or(l.Slot, 15*time.Second),
		Silence:          cmp.Or(l.Silence, time.Second),
		Idle:             cmp.Or(l.Idle, cluster.DefaultIdleTimeout),
		UpstreamIdle:     cmp.Or(l.UpstreamIdle, 1500*time.Millisecond),
		Shutdown:         cmp.Or(l.Shutdown, 10*time.Second),
	}
}
