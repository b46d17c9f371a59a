package mesh

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/yamux"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/routeset"
)

const (
	// maxMessage bounds one message of a session. maxAssignments applies instead to the control messages of a server,
	// which include up to cluster.MaxFileBytes for each release on the node.
	maxMessage     = 16 << 20
	maxAssignments = 256 << 20
	// firstReadBytes is the most that is allocated for a message before its body arrives.
	firstReadBytes = maxFrameData + 1<<10
	// sessionOpening is how long Hello and Welcome may take.
	sessionOpening = 10 * time.Second
	// sessionCloseWait is how long a stream may stay half closed.
	sessionCloseWait = 30 * time.Second
	// maxCalls bounds the calls that one side serves at once.
	maxCalls = 1024
)

// message is one message of a session's first stream; exactly one field is set,
// but for what a heartbeat says.
type message struct {
	Hello       *Hello                `cbor:"1,keyasint,omitempty"`
	Welcome     *Welcome              `cbor:"2,keyasint,omitempty"`
	Refused     *cluster.Error        `cbor:"3,keyasint,omitempty"`
	Heartbeat   bool                  `cbor:"4,keyasint,omitempty"`
	Observed    []Observed            `cbor:"5,keyasint,omitempty"`
	Router      *cluster.RouterStatus `cbor:"6,keyasint,omitempty"`
	Assignments *AssignmentSet        `cbor:"7,keyasint,omitempty"`
	Routes      *cluster.RouteTable   `cbor:"8,keyasint,omitempty"`
	Space       []cluster.Space       `cbor:"9,keyasint,omitempty"` // of a heartbeat
	Roster      *cluster.Roster       `cbor:"10,keyasint,omitempty"`
	Gone        []cluster.VolumeID    `cbor:"11,keyasint,omitempty"`
	// DockerVersion carries News.DockerVersion.
	DockerVersion string `cbor:"18,keyasint,omitempty"`
	// AcceptsPacked, in a welcome, lets the agent send Packed in its heartbeats.
	AcceptsPacked bool           `cbor:"16,keyasint,omitempty"`
	Packed        *PackedMetrics `cbor:"17,keyasint,omitempty"`
	// These are of a heartbeat.
	Fetching []cluster.AllocationID `cbor:"12,keyasint,omitempty"`
	Usage    *cluster.Usage         `cbor:"13,keyasint,omitempty"`
	Readings []metric.SampleSet     `cbor:"14,keyasint,omitempty"`
	Volumes  *VolumeReport          `cbor:"15,keyasint,omitempty"`

	// These replace Assignments, Routes and Roster for agents that set Hello.Deltas.
	AssignmentsDelta *assignmentsDelta `cbor:"30,keyasint,omitempty"`
	RoutesDelta      *routeset.Delta   `cbor:"31,keyasint,omitempty"`
	RosterDelta      *rosterDelta      `cbor:"32,keyasint,omitempty"`
}

// yamuxConfig tunes the multiplexer. The agent's pings find a dead server; a dead
// agent is found by the silence of its heartbeats.
func yamuxConfig(log *slog.Logger) *yamux.Config {
	c := yamux.DefaultConfig()
	c.EnableKeepAlive = false                       // see AgentSession.keepAlive
	c.ConnectionWriteTimeout = NodeLease + maxSlack // pings and heartbeats time out first
	c.StreamOpenTimeout = 0                         // pings already find dead peers
	c.StreamCloseTimeout = sessionCloseWait
	c.LogOutput = nil
	c.Logger = yamuxLog{log}
	return c
}

// yamuxLog sends yamux's own log lines to the debug level: what they report
// comes back as an error as well.
type yamuxLog struct{ log *slog.Logger }

func (l yamuxLog) Print(v ...any)                 { l.log.Debug("session transport", "err", fmt.Sprint(v...)) }
func (l yamuxLog) Println(v ...any)               { l.Print(v...) }
func (l yamuxLog) Printf(format string, v ...any) { l.Print(fmt.Sprintf(format, v...)) }

// streamWire carries length-prefixed CBOR messages over one stream of a session.
type streamWire struct {
	conn net.Conn
	// lease returns the timeout of each read; nil means none.
	lease func() time.Duration
	// readLimit and writeLimit replace maxMessage unless they are 0.
	readLimit, writeLimit int
	mu                    sync.Mutex // one write at a time
	// in and out are reused for the frames of a terminal, which can carry gigabytes. mu guards out.
	in  []byte
	out bytes.Buffer
}

// Read gives every read of the stream the whole lease: bytes are signs of life.
func (s *streamWire) Read(p []byte) (int, error) {
	if s.lease != nil {
		if err := s.conn.SetReadDeadline(time.Now().Add(s.lease())); err != nil {
			return 0, err
		}
	}
	return s.conn.Read(p)
}

// ReadMessage reads the next message into v. When ctx ends, so does the stream.
func (s *streamWire) ReadMessage(ctx context.Context, v any) error {
	stop := context.AfterFunc(ctx, func() { _ = s.conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	body, err := readBody(s, cmp.Or(s.readLimit, maxMessage), s.in)
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if _, ok := v.(*Frame); ok && len(body) <= firstReadBytes {
		s.in = body
	}
	return Unmarshal(body, v)
}

// WriteMessage writes v as one message. When ctx ends, so does the stream.
func (s *streamWire) WriteMessage(ctx context.Context, v any) error {
	if f, ok := v.(Frame); ok && len(f.Data) > 0 {
		return s.writeData(ctx, f)
	}
	body, err := Marshal(v)
	if err != nil {
		return err
	}
	return s.writeEncoded(ctx, body)
}

// writeEncoded is WriteMessage for the result of Marshal.
func (s *streamWire) writeEncoded(ctx context.Context, body []byte) error {
	if len(body) > cmp.Or(s.writeLimit, maxMessage) {
		return fmt.Errorf("message of %d bytes is too large", len(body))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.write(ctx, append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
}

// writeData is WriteMessage for a frame with data.
func (s *streamWire) writeData(ctx context.Context, f Frame) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var prefix [4]byte
	s.out.Reset()
	s.out.Write(prefix[:])
	if err := encMode.MarshalToBuffer(f, &s.out); err != nil {
		return err
	}
	binary.BigEndian.PutUint32(s.out.Bytes(), uint32(s.out.Len()-len(prefix)))
	return s.write(ctx, s.out.Bytes())
}

// write sends a message with its prefix. The caller holds mu.
func (s *streamWire) write(ctx context.Context, message []byte) error {
	stop := context.AfterFunc(ctx, func() { _ = s.conn.SetWriteDeadline(time.Unix(1, 0)) })
	defer stop()
	if _, err := s.conn.Write(message); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return nil
}

// readBody reads one message, into buf if that has room. It takes memory as bytes arrive, not as the other side claims.
func readBody(r io.Reader, limit int, buf []byte) ([]byte, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if int64(size) > int64(limit) {
		return nil, fmt.Errorf("message of %d bytes is too large", size)
	}
	body := buf[:0]
	for have := 0; have < int(size); have = len(body) {
		body = append(body, make([]byte, min(int(size)-have, max(have, firstReadBytes)))...)
		if _, err := io.ReadFull(r, body[have:]); errors.Is(err, io.EOF) {
			return nil, io.ErrUnexpectedEOF
		} else if err != nil {
			return nil, err
		}
	}
	return body, nil
}
