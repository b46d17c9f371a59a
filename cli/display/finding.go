package display

import "fmt"

// Finding is the result of one check of paas doctor.
type Finding struct {
	Check string `json:"check"`
	State string `json:"state"` // "ok", "warning", "broken"
	Text  string `json:"text"`
	Hint  string `json:"do,omitempty"`
}

// Fine returns the finding of a check that passed.
func Fine(check, format string, args ...any) Finding {
	return Finding{Check: check, State: "ok", Text: fmt.Sprintf(format, args...)}
}

// Warning returns a finding that deserves attention; do is the advice.
func Warning(check, do, format string, args ...any) Finding {
	return Finding{Check: check, State: "warning", Text: fmt.Sprintf(format, args...), Hint: do}
}

// Broken returns the finding of a check that failed with err.
func Broken(check string, err error) Finding {
	e := AsError(err)
	text := e.Message
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return Finding{Check: check, State: "broken", Text: text, Hint: e.Hint}
}
