package logdrain

import (
	"encoding/json"
	"strconv"
)

// lokiStream is a stream of Loki's push API: lines that share their labels.
type lokiStream struct {
	Stream map[string]string `json:"stream"`
	Values [][3]any          `json:"values"` // time in ns as text, line, structured metadata
}

// lokiLabels are the labels that identify a stream. Each combination costs Loki an index entry, so labels with high
// cardinality are sent as structured metadata.
type lokiLabels struct{ app, source, process string }

// encodeLoki encodes lines as a request of Loki's push API.
func encodeLoki(lines []Line) []byte {
	var out struct {
		Streams []*lokiStream `json:"streams"`
	}
	known := map[lokiLabels]*lokiStream{}
	for i := range lines {
		l := &lines[i]
		var labels lokiLabels
		rest := map[string]string{}
		l.each(func(name, value string) {
			switch name {
			case "app":
				labels.app = value
			case "source":
				labels.source = value
			case "process":
				labels.process = value
			default:
				rest[name] = value
			}
		})
		s := known[labels]
		if s == nil {
			s = &lokiStream{Stream: map[string]string{}}
			for name, value := range map[string]string{"app": labels.app, "source": labels.source, "process": labels.process} {
				if value != "" {
					s.Stream[name] = value
				}
			}
			known[labels] = s
			out.Streams = append(out.Streams, s)
		}
		s.Values = append(s.Values, [3]any{strconv.FormatInt(l.At, 10), l.Text, rest})
	}
	text, _ := json.Marshal(out) // strings always marshal
	return text
}
