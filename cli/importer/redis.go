package importer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

const (
	rdbExpiry, rdbSelect, rdbEnd = 0xfc, 0xfe, 0xff
	rdbChecksumBytes             = 8
	// eofMarkBytes is the length of the mark that ends a snapshot which a server sends without its disk.
	eofMarkBytes = 40
	// dumpFooterBytes is the length of the version and the checksum after the result of DUMP.
	dumpFooterBytes = 10

	redisTimeout   = 2 * time.Minute
	maxBulkBytes   = 512 << 20
	maxReplyLength = 1 << 20
)

var eofMarkRE = cluster.Pattern(`^[0-9a-f]{40}$`)

// rdbTrimmer removes the mark after an RDB file, which redis-cli cannot do when it writes to a pipe.
type rdbTrimmer struct {
	w    io.Writer
	tail []byte
}

func (t *rdbTrimmer) Write(p []byte) (int, error) {
	t.tail = append(t.tail, p...)
	n := max(0, len(t.tail)-eofMarkBytes)
	_, err := t.w.Write(t.tail[:n])
	t.tail = t.tail[:copy(t.tail, t.tail[n:])]
	return len(p), err
}

// flush writes the end of the file. That cannot be taken for a mark, because it contains the byte rdbEnd.
func (t *rdbTrimmer) flush() error {
	if eofMarkRE().Match(t.tail) {
		return nil
	}
	_, err := t.w.Write(t.tail)
	return err
}

// redisServer reads a hosted Redis key by key, because providers refuse the commands of replication.
type redisServer struct{ url string }

// redisConn speaks version 2 of the protocol.
type redisConn struct {
	conn net.Conn
	r    *bufio.Reader
	w    *bufio.Writer
}

// use calls f with a connection that has logged in.
func (s redisServer) use(ctx context.Context, f func(*redisConn) error) error {
	u, err := url.Parse(s.url)
	if err != nil {
		return errors.New("its URL is not valid")
	}
	conn, err := (&net.Dialer{Timeout: redisTimeout}).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	c := &redisConn{conn: conn}
	if u.Scheme == "rediss" { // Heroku's certificates are self-signed, and it publishes no authority for them
		c.conn = tls.Client(conn, &tls.Config{ServerName: u.Hostname(), InsecureSkipVerify: true})
	}
	c.r, c.w = bufio.NewReader(c.conn), bufio.NewWriter(c.conn)
	if password, set := u.User.Password(); set {
		if _, err := c.call("AUTH", password); err != nil {
			return err
		}
	}
	return cmp.Or(f(c), context.Cause(ctx))
}

func (c *redisConn) send(words ...string) {
	fmt.Fprintf(c.w, "*%d\r\n", len(words)) // Flush reports the errors
	for _, word := range words {
		fmt.Fprintf(c.w, "$%d\r\n%s\r\n", len(word), word)
	}
}

// call returns the strings of a reply, with those of nested arrays in order. A null has none.
func (c *redisConn) call(words ...string) ([]string, error) {
	c.send(words...)
	return c.receive()
}

func (c *redisConn) receive() (all []string, err error) {
	if err := cmp.Or(c.conn.SetDeadline(time.Now().Add(redisTimeout)), c.w.Flush()); err != nil {
		return nil, err
	}
	for pending := 1; pending > 0 && pending+len(all) < maxReplyLength; pending-- {
		line, err := c.r.ReadSlice('\n')
		if err != nil {
			return nil, err
		}
		kind, text := line[0], strings.TrimSpace(string(line[1:]))
		switch n, notNumber := strconv.Atoi(text); {
		case kind == '-':
			return nil, errors.New(text)
		case kind == '+' || kind == ':':
			all = append(all, text)
		case notNumber != nil || kind != '*' && kind != '$' || n > maxBulkBytes || kind == '*' && n+pending+len(all) >= maxReplyLength:
			return nil, errors.New("its reply is not in the protocol of Redis, or is too large")
		case kind == '*':
			pending += max(n, 0)
		case n >= 0:
			var b bytes.Buffer
			if _, err := io.CopyN(&b, c.r, int64(n)+2); err != nil {
				return nil, err
			}
			all = append(all, string(b.Bytes()[:n]))
		}
	}
	return all, nil
}

func (redisServer) list(context.Context) ([]string, error) { return []string{""}, nil }

func (s redisServer) count(ctx context.Context, _ string) (counts map[string]int64, err error) {
	err = s.use(ctx, func(c *redisConn) error {
		reply, err := c.call("INFO", "keyspace")
		counts = parseCounts(strings.Join(reply, ""))
		return err
	})
	return counts, err
}

var keyspaceNumberRE = cluster.Pattern(`(?m)^db(\d{1,5}):`)

// dump writes an RDB file without a checksum, which the format allows.
func (s redisServer) dump(ctx context.Context, _ string, w io.Writer) error {
	return s.use(ctx, func(c *redisConn) error {
		reply, err := c.call("INFO", "keyspace")
		if err != nil {
			return err
		}
		f := &rdbWriter{w: bufio.NewWriter(w)}
		for _, m := range keyspaceNumberRE().FindAllStringSubmatch(strings.Join(reply, ""), -1) {
			if err := f.addDatabase(c, m[1]); err != nil {
				return err
			}
		}
		f.begin(oldestRDBVersion)
		_, _ = f.w.Write(append([]byte{rdbEnd}, make([]byte, rdbChecksumBytes)...)) // Flush reports the errors
		return f.w.Flush()
	})
}

// oldestRDBVersion is the version of a file without keys, and valkeyRDBVersion the first that only Valkey has.
const oldestRDBVersion, valkeyRDBVersion = 9, 80

// rdbWriter assembles an RDB file from the results of DUMP.
type rdbWriter struct {
	w     *bufio.Writer
	begun bool
}

func (f *rdbWriter) begin(version uint16) {
	if f.begun {
		return
	}
	f.begun = true
	if version >= valkeyRDBVersion {
		fmt.Fprintf(f.w, "VALKEY%03d", version)
	} else {
		fmt.Fprintf(f.w, "REDIS%04d", version)
	}
}

func rdbLength(b []byte, n int) []byte {
	return binary.BigEndian.AppendUint32(append(b, 0x80), uint32(n))
}

func (f *rdbWriter) addDatabase(c *redisConn, number string) error {
	if _, err := c.call("SELECT", number); err != nil {
		return err
	}
	db, _ := strconv.Atoi(number) // it has only digits
	seen := map[string]bool{}     // SCAN may return a key twice
	for cursor := ""; cursor != "0"; {
		reply, err := c.call("SCAN", cmp.Or(cursor, "0"), "COUNT", "200")
		if err != nil || len(reply) == 0 {
			return cmp.Or(err, errors.New("its reply to SCAN is empty"))
		}
		cursor = reply[0]
		var keys []string
		for _, key := range reply[1:] {
			if !seen[key] {
				seen[key], keys = true, append(keys, key)
				c.send("PTTL", key)
				c.send("DUMP", key)
			}
		}
		for _, key := range keys {
			if err := f.addKey(c, db, key); err != nil {
				return err
			}
		}
	}
	return nil
}

// addKey reads the replies to PTTL and DUMP. It skips a key that is gone.
func (f *rdbWriter) addKey(c *redisConn, db int, key string) error {
	ttl, err := c.receive()
	if err != nil {
		return err
	}
	dump, err := c.receive()
	if err != nil || len(dump) == 0 {
		return err
	}
	value := []byte(dump[0])
	left, err := strconv.ParseInt(cmp.Or(ttl...), 10, 64)
	if err != nil || len(value) <= dumpFooterBytes {
		return errors.New("its reply to PTTL or DUMP is not valid")
	}
	end := len(value) - dumpFooterBytes
	f.begin(binary.LittleEndian.Uint16(value[end:]))
	entry := rdbLength([]byte{rdbSelect}, db)
	if left >= 0 {
		entry = binary.LittleEndian.AppendUint64(append(entry, rdbExpiry), uint64(time.Now().UnixMilli()+left))
	}
	entry = append(rdbLength(append(entry, value[0]), len(key)), key...)
	_, err = f.w.Write(append(entry, value[1:end]...))
	return err
}
