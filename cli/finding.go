package cli

import "fmt"

// finding is one line of the doctor's.
type finding struct {
	Check string `json:"check"`
	State string `json:"state"` // "ok", "warning", "broken"
	Text  string `json:"text"`
	Do    string `json:"do,omitempty"`
}

func fine(check, format string, args ...any) finding {
	return finding{Check: check, State: "ok", Text: fmt.Sprintf(format, args...)}
}

func warning(check, do, format string, args ...any) finding {
	return finding{Check: check, State: "warning", Text: fmt.Sprintf(format, args...), Do: do}
}

func broken(check string, err error) finding {
	e := asError(err)
	text := e.Message
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return finding{Check: check, State: "broken", Text: text, Do: e.Hint}
}
