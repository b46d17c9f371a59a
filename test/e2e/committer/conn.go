package main

import (
	"bufio"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// conn speaks as much of the PostgreSQL protocol as the drills need.
type conn struct {
	net.Conn
	in        *bufio.Reader
	cancelKey []byte
}

const (
	protocolVersion = "\x00\x03\x00\x00"
	cancelRequest   = "\x00\x00\x00\x10\x04\xd2\x16\x2e"
	saslBegin       = 10
	saslContinue    = 11
)

func dial(u *url.URL) (*conn, error) {
	raw, err := net.DialTimeout("tcp", u.Host, 5*time.Second)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: raw, in: bufio.NewReader(raw)}
	if err := c.logIn(u); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *conn) logIn(u *url.URL) error {
	password, _ := u.User.Password()
	first := "n=,r=" + rand.Text()
	err := c.send("", protocolVersion+"user\x00"+u.User.Username()+"\x00database\x00"+u.Path[1:]+"\x00\x00")
	for err == nil {
		var kind byte
		var body []byte
		switch kind, body, err = c.receive(); {
		case err != nil, kind == 'Z':
			return err
		case kind == 'K':
			c.cancelKey = body
		case kind == 'R' && body[3] == saslBegin:
			length := binary.BigEndian.AppendUint32(nil, uint32(len("n,,"+first)))
			err = c.send("p", "SCRAM-SHA-256\x00"+string(length)+"n,,"+first)
		case kind == 'R' && body[3] == saslContinue:
			err = c.send("p", scramProof(password, first, string(body[4:])))
		}
	}
	return err
}

// scramProof returns the client's final message of RFC 5802. A malformed challenge gives one that the server refuses.
func scramProof(password, first, challenge string) string {
	fields := strings.Split(challenge, ",")
	salt, _ := base64.StdEncoding.DecodeString(fields[1][2:])
	rounds, _ := strconv.Atoi(fields[2][2:])
	salted, _ := pbkdf2.Key(sha256.New, password, salt, rounds, sha256.Size)
	mac := func(key []byte, text string) []byte {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	proof, last := mac(salted, "Client Key"), "c=biws,"+fields[0]
	stored := sha256.Sum256(proof)
	subtle.XORBytes(proof, proof, mac(stored[:], first+","+challenge+","+last))
	return last + ",p=" + base64.StdEncoding.EncodeToString(proof)
}

// send writes a message, and allows 15 s for it and its responses.
func (c *conn) send(kind, body string) error {
	if err := c.SetDeadline(time.Now().Add(15 * time.Second)); err != nil {
		return err
	}
	_, err := c.Write(append(binary.BigEndian.AppendUint32([]byte(kind), uint32(len(body)+4)), body...))
	return err
}

// receive reads a message. An ErrorResponse becomes an error.
func (c *conn) receive() (kind byte, body []byte, err error) {
	var head [5]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return 0, nil, err
	}
	body = make([]byte, binary.BigEndian.Uint32(head[1:])-4)
	if _, err = io.ReadFull(c.in, body); err == nil && head[0] == 'E' {
		err = fmt.Errorf("server: %q", body)
	}
	return head[0], body, err
}

// query returns the only value of a statement's result, once the server is ready again.
func (c *conn) query(sql string) (value string, err error) {
	for err = c.send("Q", sql+"\x00"); err == nil; {
		var kind byte
		var body []byte
		switch kind, body, err = c.receive(); {
		case err != nil, kind == 'Z':
			return value, err
		case kind == 'D':
			value = string(body[6:])
		}
	}
	return "", err
}

// cancel asks the server to cancel the running statement. The protocol has no response to that.
func (c *conn) cancel() {
	if raw, err := net.DialTimeout("tcp", c.RemoteAddr().String(), 2*time.Second); err == nil {
		_, _ = raw.Write(append([]byte(cancelRequest), c.cancelKey...))
		_ = raw.Close()
	}
}
