package logdrain

import (
	"encoding/json"
	"strconv"
	"strings"

	"paas/server/control/outgoing"
)

// These types are the OTLP/HTTP JSON form of an ExportLogsServiceRequest: keys in lowerCamelCase, 64-bit numbers as
// strings.
type (
	otlpRequest struct {
		ResourceLogs []*otlpResource `json:"resourceLogs"`
	}
	otlpResource struct {
		Resource struct {
			Attributes []otlpAttribute `json:"attributes"`
		} `json:"resource"`
		ScopeLogs []otlpScope `json:"scopeLogs"`
	}
	otlpScope struct {
		Scope struct {
			Name string `json:"name"`
		} `json:"scope"`
		LogRecords []otlpRecord `json:"logRecords"`
	}
	otlpRecord struct {
		TimeUnixNano   string          `json:"timeUnixNano"`
		SeverityNumber int             `json:"severityNumber,omitempty"`
		SeverityText   string          `json:"severityText,omitempty"`
		Body           otlpValue       `json:"body"`
		Attributes     []otlpAttribute `json:"attributes,omitempty"`
	}
	otlpAttribute struct {
		Key   string    `json:"key"`
		Value otlpValue `json:"value"`
	}
	otlpValue struct {
		StringValue string `json:"stringValue"`
	}
)

// otlpSeverities maps each level to the lowest number of its range in OpenTelemetry's log data model.
var otlpSeverities = map[string]int{"debug": 5, "info": 9, "warn": 13, "error": 17}

// otlpNames maps labels to OpenTelemetry's semantic conventions for resources.
var otlpNames = map[string]string{
	"app": "service.name", "instance": "service.instance.id", "release": "service.version", "node": "host.name",
}

// encodeOTLP encodes lines as an ExportLogsServiceRequest, with one resource for each source.
func encodeOTLP(lines []Line) []byte {
	var out otlpRequest
	known := map[string]*otlpResource{}
	for i := range lines {
		l := &lines[i]
		key := strings.Join(l.Labels, "\x00")
		r := known[key]
		if r == nil {
			r = otlpSource(l)
			known[key] = r
			out.ResourceLogs = append(out.ResourceLogs, r)
		}
		r.ScopeLogs[0].LogRecords = append(r.ScopeLogs[0].LogRecords, otlpLine(l))
	}
	text, _ := json.Marshal(out) // strings always marshal
	return text
}

func otlpSource(l *Line) *otlpResource {
	r := &otlpResource{ScopeLogs: make([]otlpScope, 1)}
	r.ScopeLogs[0].Scope.Name = "paas"
	named := false
	(&Line{Labels: l.Labels}).each(func(name, value string) {
		if known, ok := otlpNames[name]; ok {
			name = known
		} else {
			name = "paas." + name
		}
		named = named || name == "service.name"
		r.Resource.Attributes = append(r.Resource.Attributes, otlpAttribute{name, otlpValue{value}})
	})
	if !named { // a line of the platform
		r.Resource.Attributes = append(r.Resource.Attributes, otlpAttribute{"service.name", otlpValue{"paas"}})
	}
	return r
}

func otlpLine(l *Line) otlpRecord {
	r := otlpRecord{TimeUnixNano: strconv.FormatInt(l.At, 10), Body: otlpValue{l.Text}}
	(&Line{Entry: l.Entry}).each(func(name, value string) {
		if name == "level" {
			r.SeverityNumber, r.SeverityText = otlpSeverities[value], strings.ToUpper(value)
			return
		}
		r.Attributes = append(r.Attributes, otlpAttribute{name, otlpValue{value}})
	})
	return r
}

// checkOTLPResponse returns an error if a successful response reports rejected lines.
func checkOTLPResponse(body []byte) error {
	var answer struct {
		PartialSuccess struct {
			RejectedLogRecords json.Number `json:"rejectedLogRecords"`
			ErrorMessage       string      `json:"errorMessage"`
		} `json:"partialSuccess"`
	}
	if json.Unmarshal(body, &answer) != nil {
		return nil // the status code reported success
	}
	n, err := strconv.ParseInt(answer.PartialSuccess.RejectedLogRecords.String(), 10, 32)
	if err != nil || n <= 0 {
		return nil
	}
	why := "the destination rejected " + strconv.FormatInt(n, 10) + " lines: " + outgoing.Excerpt(answer.PartialSuccess.ErrorMessage)
	return &Refusal{Why: why, Final: true, Lines: int(n)}
}
