package cluster

import "strings"

// EventArgs has the parts of an event's text that programs need.
type EventArgs struct {
	Project ProjectName `json:"project,omitempty" doc:"The project of a commit that was not deployed"`
	Reason  string      `json:"reason,omitempty" doc:"Why a commit was not deployed, or how a one-off job ended"`
	Result  RunStatus   `json:"result,omitempty" doc:"The result of a one-off job"`
	Fix     *Fix        `json:"fix,omitempty" doc:"The command with which the text ends"`
	// Temporary is set if the app was a review app, a test app or a copy for a rehearsal.
	Temporary bool `json:"temporary,omitempty"`
}

// Arguments returns e.Args. For an event from before LevelCauses, it reads them from the sentence of that time, which
// can no longer change.
func (e Event) Arguments() EventArgs {
	if e.Args != (EventArgs{}) {
		return e.Args
	}
	if e.Action == "run.ended" {
		args := EventArgs{Reason: strings.TrimPrefix(e.Text, e.Target+" "), Result: RunFailed}
		switch args.Reason {
		case "exited with code 0":
			args.Result = RunSucceeded
		case "was stopped":
			args.Result = RunStopped
		}
		return args
	}
	if m := formerCommitRE().FindStringSubmatch(e.Text); m != nil {
		return EventArgs{Project: ProjectName(m[1]), Reason: m[2]}
	}
	return EventArgs{}
}

var formerCommitRE = Pattern(`^(?:project (\S+): )?commit \w+ was not deployed: (.*)`)
