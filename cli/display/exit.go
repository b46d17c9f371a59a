package display

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
)

// Exit codes are part of the interface: documented by "paas help exit-codes".
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitNotFound    = 3
	ExitLogin       = 4
	ExitConflict    = 5
	ExitRollout     = 6
	exitUnplaceable = 7
	ExitTimeout     = 8
	exitBuild       = 9
	ExitChanges     = 10
	ExitInterrupted = 130
)

// kindCodes is the one table of error kinds and exit codes.
var kindCodes = [...]struct {
	kind cluster.Kind
	code int
}{
	{cluster.KindInternal, ExitFailed},
	{cluster.KindInvalid, ExitUsage},
	{cluster.KindNotFound, ExitNotFound},
	{cluster.KindConflict, ExitConflict},
	{cluster.KindUnauthenticated, ExitLogin},
	{cluster.KindForbidden, ExitLogin},
	{cluster.KindUnavailable, ExitFailed},
	{cluster.KindUnplaceable, exitUnplaceable},
	{cluster.KindBuildFailed, exitBuild},
	{cluster.KindRolloutFailed, ExitRollout},
}

// ExitStatus is an error that sets the exit code and prints nothing. The problem has been reported already, or the code
// is a remote command's.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// CodedError is an error with an exit code that does not follow from its kind.
type CodedError struct {
	Err  *cluster.Error
	Code int
}

func (c *CodedError) Error() string { return c.Err.Error() }

// Unwrap makes the cluster.Error visible to errors.As.
func (c *CodedError) Unwrap() error { return c.Err }

// LogError is an error with the last log lines of the failed process.
type LogError struct {
	Err error
	Log []string
}

func (w *LogError) Error() string { return w.Err.Error() }

// Unwrap makes the error visible to errors.As.
func (w *LogError) Unwrap() error { return w.Err }

// ExitCode returns the program's exit code for err.
func ExitCode(err error) int {
	var s ExitStatus
	var c *CodedError
	var e *cluster.Error
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &s):
		return int(s)
	case errors.As(err, &c):
		return c.Code
	case errors.As(err, &e):
		for _, k := range kindCodes {
			if k.kind == e.Kind {
				return k.code
			}
		}
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	}
	return ExitFailed
}

// Interrupted returns the error for Ctrl-C. message names the work that continues, and hint how to watch it.
func Interrupted(message, hint string) error {
	return &CodedError{Err: cluster.Errorf(cluster.KindUnavailable, "interrupted", "%s", message).WithHint(hint),
		Code: ExitInterrupted}
}

// TimedOut returns the error for --timeout. message names the work that continues, and hint how to watch it.
func TimedOut(after time.Duration, message, hint string) error {
	return &CodedError{Err: cluster.Errorf(cluster.KindUnavailable, "timeout", "%s", message).
		Because("timed out after %s", after).WithHint(hint), Code: ExitTimeout}
}

// StoppedWaiting returns the error of Interrupted or TimedOut in err. After those, the work may continue.
func StoppedWaiting(err error) (*CodedError, bool) {
	coded, ok := errors.AsType[*CodedError](err)
	return coded, ok && (coded.Code == ExitInterrupted || coded.Code == ExitTimeout)
}

// Show prints err's log, message, cause and hint on stderr. With --json it also prints the problem object on stdout.
func (o *Output) Show(err error) {
	var s ExitStatus
	if err == nil || errors.As(err, &s) {
		return
	}
	e := shortened(AsError(err))
	if o.JSON && !o.ErrorPrinted {
		_ = o.Object(Problem(e)) // the exit code also reports the failure
	}
	var b strings.Builder
	st := o.ErrStyle
	if w, ok := errors.AsType[*LogError](err); ok {
		for _, line := range w.Log {
			b.WriteString("      " + PlainText(line) + "\n")
		}
	}
	b.WriteString(st.red(st.glyph(Bad)) + " " + st.Bold(headline(e.Message)) + "\n")
	indent := "\n          "
	if why := strings.Trim(strings.Join(e.Excerpt.Text(), "\n")+"\n"+e.Reason, "\n"); why != "" {
		b.WriteString("  Why     " + strings.ReplaceAll(PlainText(why), "\n", indent) + "\n")
	}
	if e.Hint != "" {
		b.WriteString("  Do      " + strings.ReplaceAll(PlainText(e.Hint), "\n", indent) + "\n")
	}
	_, _ = fmt.Fprint(o.Err, st.Text(b.String())) // the error cannot be reported
}

const (
	longestWord = 200  // bytes that a word of an error may have: paths and URLs are shorter
	longestPart = 1500 // bytes that each part of an error may have
)

// shortened returns e with overlong words and parts truncated, such as echoed input.
func shortened(e *cluster.Error) *cluster.Error {
	s := *e
	s.Message, s.Reason, s.Hint = shortText(e.Message), shortText(e.Reason), shortText(e.Hint)
	return &s
}

func shortText(s string) string {
	if len(s) <= longestWord {
		return s
	}
	cut := func(s string, limit int) string {
		if len(s) <= limit {
			return s
		}
		return strings.ToValidUTF8(s[:limit*2/3], "") + "…" + strings.ToValidUTF8(s[len(s)-limit/3:], "")
	}
	return cut(wordRE().ReplaceAllStringFunc(s, func(w string) string {
		if len([]rune(w)) < longestWord {
			return w
		}
		return cut(w, longestWord)
	}), longestPart)
}

// wordRE has no lower bound, because the matcher takes a step for each of its repetitions.
var wordRE = cluster.Pattern(`\S+`)

// headline capitalizes a message, unless it begins with a lower-case name.
func headline(s string) string {
	s = PlainText(s)
	for _, word := range []string{"no ", "app ", "the ", "this ", "there ", "cannot ", "flag ", "host ", "release ",
		"only ", "a ", "value ", "config ",
		"you ", "nothing ", "more ", "two ", "deployment ", "image ", "interrupted", "line ", "scope ", "process ",
		"invalid ", "unknown ", "missing ", "unsupported ", "insecure ", "directory ", "database ", "context "} {
		if strings.HasPrefix(s, word) {
			return strings.ToUpper(s[:1]) + s[1:]
		}
	}
	return s
}

// AsError converts err to a cluster.Error for display.
func AsError(err error) *cluster.Error {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return e
	}
	if errors.Is(err, context.Canceled) {
		return cluster.Errorf(cluster.KindUnavailable, "interrupted", "interrupted")
	}
	return cluster.Errorf(cluster.KindInternal, "failed", "%s", err)
}

// Problem returns e as the API's problem object.
func Problem(e *cluster.Error) *rest.Problem {
	p := &rest.Problem{Type: "about:blank", Status: rest.StatusOf(e.Kind), Kind: e.Kind.String(), Code: e.Code,
		Message: e.Message, Reason: e.Reason, Hint: e.Hint, Fixes: e.Fixes, Excerpt: e.Excerpt}
	p.Title = http.StatusText(p.Status)
	if id, ok := errors.AsType[rest.FailedRequest](e.Err); ok {
		p.RequestID = string(id)
	}
	return p
}

// PlainText removes control characters from untrusted text.
func PlainText(s string) string { return format.PlainText(s) }
