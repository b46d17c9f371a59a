package mcp

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
)

// stdio is the connection to the client. It responds to lines that are no JSON-RPC messages itself, because the SDK would end
// the session. Closing it leaves both streams open.
type stdio struct {
	in      *bufio.Reader
	pending []byte // the rest of the current line

	mu  sync.Mutex // keeps the lines of out apart
	out io.Writer
}

func newStdio(in io.Reader, out io.Writer) *stdio { return &stdio{in: bufio.NewReader(in), out: out} }

func (s *stdio) Read(p []byte) (int, error) {
	for len(s.pending) == 0 {
		line, err := s.in.ReadBytes('\n')
		if line = bytes.TrimSpace(line); len(line) == 0 && err != nil {
			return 0, err
		}
		if code, text := rejection(line); code != 0 {
			if _, err := fmt.Fprintf(s, `{"jsonrpc":"2.0","id":null,"error":{"code":%d,"message":%q}}`+"\n", code, text); err != nil {
				return 0, err
			}
		} else if len(line) > 0 {
			s.pending = append(line, '\n')
		}
	}
	n := copy(p, s.pending)
	s.pending = s.pending[n:]
	return n, nil
}

// rejection returns the JSON-RPC error for a line, or 0 if the line is empty, a message or a batch of messages.
func rejection(line []byte) (code int, text string) {
	if len(line) == 0 {
		return 0, ""
	}
	if !json.Valid(line) {
		return jsonrpc.CodeParseError, "the line is not JSON"
	}
	var batch []json.RawMessage
	if json.Unmarshal(line, &batch) != nil || len(batch) == 0 {
		batch = []json.RawMessage{line}
	}
	for _, message := range batch {
		if _, err := jsonrpc.DecodeMessage(message); err != nil {
			return jsonrpc.CodeInvalidRequest, "the line is not a JSON-RPC message"
		}
	}
	return 0, ""
}

func (s *stdio) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.Write(p)
}

func (*stdio) Close() error { return nil }
