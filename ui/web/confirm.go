package web

import (
	"strings"

	"paas/cluster"
)

// Outcome is a page that shows a form's result once: a new secret, or the responses to a test.
type Outcome struct {
	Heading, Line string
	Key           string // verifies signatures; may be empty
	Password      string // just generated; may be empty
	Value         string // of a config variable; may be empty
	Results       []TestResult
	// Test is the address of a form that sends a test; "" offers none.
	Test string
	Name string // the target to test
	Back string
}

// TestResult is the response of one target to a test.
type TestResult struct {
	Name, Text string
	OK         bool
	Took       string
}

// OutcomeView returns the view of an outcome.
func OutcomeView(page *View, o *Outcome, command string) *View {
	page.Template, page.Command, page.Body = "outcome", command, o
	return page
}

// Confirmation is a page that previews a change and asks the user to confirm it.
type Confirmation struct {
	Question string
	Text     []string
	Changes  []Changes
	Warning  string
	// Action is the URL that receives the form, with Fields as hidden fields.
	Action string
	Fields map[string]string
	// Name must be typed to confirm an irreversible deletion; "" skips that step.
	Name string
	// Long is an optional text area; nil offers none.
	Long         *LongField
	Button, Keep string
	Back         string // the URL behind Keep
	// Again is the URL of the original form, which gets Fields for editing; "" offers no way back.
	Again string
	Risky bool
}

// LongField is a text area.
type LongField struct{ Name, Label, Placeholder string }

// Changes is a titled list of additions, removals and modifications.
type Changes struct {
	Title string
	Lines []Change
}

// Change is one line of changes.
type Change struct {
	Sign string // "+", "−" or "~"; others are no change
	Name string
	Text string
}

// Class returns the sign's class in the style sheet.
func (c Change) Class() string {
	return map[string]string{"+": "add", "−": "del", "~": "chg"}[c.Sign]
}

// Confirm returns the view of a confirmation.
func Confirm(page *View, c *Confirmation, command string) *View {
	page.Template, page.Title, page.Command, page.Request, page.Body = "confirm", c.Question, command, "", c
	return page
}

// CheckTypedName returns an error unless the user typed name into the form.
func (v *Visit) CheckTypedName(name string) error {
	if strings.TrimSpace(v.Request.PostFormValue("name")) == name {
		return nil
	}
	return cluster.Invalid("confirm", "nothing was changed").Because("the name you entered is not %s", name).
		WithHint("go back and enter the name")
}
