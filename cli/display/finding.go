package display

import "fmt"

// Finding is one line of the doctor's.
type Finding struct {
	Check string `json:"check"`
	State string `json:"state"` // "ok", "warning", "broken"
	Text  string `json:"text"`
	Do    string `json:"do,omitempty"`
}

func Fine(check, format string, args ...any) Finding {
	return Finding{Check: check, State: "ok", Text: fmt.Sprintf(format, args...)}
}

func Warning(check, do, format string, args ...any) Finding {
	return Finding{Check: check, State: "warning", Text: fmt.Sprintf(format, args...), Do: do}
}

func Broken(check string, err error) Finding {
	e := AsError(err)
	text := e.Message
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return Finding{Check: check, State: "broken", Text: text, Do: e.Hint}
}
