package command

import (
	"context"
	"fmt"
)

// Ask prints a question and returns the line that the user types. Call it only if MayAsk is true.
func (in *Invocation) Ask(ctx context.Context, question string) (string, error) {
	_, _ = fmt.Fprint(in.Out.Err, in.Out.ErrStyle.Text("  "+question+" "))
	return in.readLine(ctx)
}
