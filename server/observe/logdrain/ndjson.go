package logdrain

import (
	"bytes"
	"encoding/json"
)

// encodeNDJSON encodes each line as a JSON object, like "paas logs --json".
func encodeNDJSON(lines []Line) []byte {
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	for i := range lines {
		_ = enc.Encode(lines[i].Log()) // strings and times always marshal
	}
	return out.Bytes()
}
