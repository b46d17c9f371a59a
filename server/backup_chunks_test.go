package server

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"io"

	"paas/api/increment"
)

// asIncrement plays a node whose volume is a single entry.
func asIncrement(keys io.Reader, content []byte) ([]byte, error) {
	var out bytes.Buffer
	known, next, err := increment.ReadKeys(keys)
	w, sum := bufio.NewWriter(&out), sha256.Sum256(content)
	number, ok := known[increment.Key(sum[:])]
	if !ok {
		number = next
		_ = increment.Write(w, increment.Record{Kind: increment.Entry, N: int64(len(content)), Key: increment.Key(sum[:])})
		_, _ = w.Write(content)
	}
	err = errors.Join(err, increment.Write(w, increment.Record{Kind: increment.Use, M: int64(number), N: 1}),
		increment.Write(w, increment.Record{Kind: increment.End}), w.Flush())
	return out.Bytes(), err
}
