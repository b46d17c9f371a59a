package command

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
)

// DryRunFlag returns the flag of the commands that can preview their change.
func DryRunFlag() cli.Flag {
	return &cli.BoolFlag{Name: "dry-run", Usage: "show what would change, and whether there would be downtime"}
}

// DryRun prints the preview of a change as the command's result.
func (in *Invocation) DryRun(ctx context.Context, change api.PreviewRequest) error {
	p, err := in.Client.Preview(ctx, in.App, change)
	if err != nil {
		return err
	}
	return in.PrintPreview(p)
}

// PrintPreview prints p as the command's result.
func (in *Invocation) PrintPreview(p *api.Preview) error {
	if in.Out.JSON {
		return in.Out.Object(p)
	}
	for _, line := range PreviewLines(p) {
		in.Out.Printf("%s\n", line)
	}
	in.EndDryRun()
	return nil
}

// EndDryRun prints the last line of a dry run.
func (in *Invocation) EndDryRun() { in.Out.Notef("This was a dry run: nothing was changed.\n") }

// PreviewLines returns p as printable text.
func PreviewLines(p *api.Preview) (lines []string) {
	line := func(sign, subject, text string) {
		lines = append(lines, display.Visible(fmt.Sprintf("  %s %-12s %s", sign, subject, text)))
	}
	for _, c := range p.Changes {
		line(c.Sign(), c.Subject, c.Text)
	}
	for _, k := range p.Kept {
		line("=", "env", k.Name+" "+k.Text())
	}
	for _, text := range api.Risks(p.Effects, p.Moves) {
		line("!", "effect", text)
	}
	for _, l := range p.Data.Lines() {
		line(l.Sign, "data", l.Text)
	}
	for _, text := range p.Warnings {
		line("!", "warning", text)
	}
	return append(lines, p.Effect())
}
