package logline

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// ContinuesField is set on each line of an error but its first, such as on the frames of a stack trace. Its value is the
// time of the first line in RFC 3339. Only that line has the level error, so that a count of errors has each one once.
const ContinuesField = "continues"

const (
	// burstGap is the longest pause between lines that only their time connects. Programs print an error at once.
	burstGap = 100 * time.Millisecond
	// traceGap is the longest pause before a line whose form shows that it is a part of a trace.
	traceGap = time.Second
	// maxTraceLines has room for a stack overflow in Java, which has 1,024 frames.
	maxTraceLines = 2000
	// maxLoose limits the lines of a message that are remembered until a frame shows what they were.
	maxLoose = 64
)

// Mark is what a Tracer has found out about a line.
type Mark struct {
	Level string
	// Continues is the value of ContinuesField, or "".
	Continues string
}

// Fields returns m as fields of an Entry.
func (m Mark) Fields() []string {
	if m.Continues == "" {
		return []string{"level", m.Level}
	}
	return []string{"level", m.Level, ContinuesField, m.Continues}
}

// Amend replaces the mark of the earlier line with a time. It returns false if that line is out of reach.
type Amend func(at int64, m Mark) bool

// phase is the part of an error that a stream has reached.
type phase int

const (
	outside   phase = iota
	inRemark        // after a line that names a lower level, and whose frames are no error
	inLogged        // after a line of the level error, which an exception may follow
	inCause         // after the announcement of another exception
	inPanic         // before the message of a panic in Rust
	inMessage       // after an exception
	inFrames
	inTraceback // of Python, before its exception
)

// looseLine is a line that has no level and belongs to no error so far.
type looseLine struct {
	at   int64
	text string
}

// Tracer finds the levels of the lines of one stream, and the lines that make up one error. It never holds a line back.
// The zero value is ready to use. It is not safe for concurrent use.
type Tracer struct {
	phase phase
	first string // the time of the current error's first line
	count int    // of its lines
	last  int64  // the time of the previous line
	loose []looseLine
}

// Next returns the mark of the next line, whose time is in ns. If that shows that earlier lines were a part of an error,
// it calls amend for them.
func (t *Tracer) Next(at int64, text string, amend Amend) Mark {
	t.pause(time.Duration(at - t.last))
	t.last = at
	text = strings.TrimSuffix(StripColors(text), "\r")
	level, exception := levelIn(text)
	text = withoutTag(text)
	frame := frameOf(text)
	if t.phase > inRemark && t.continues(text, exception, frame) {
		return t.extend(amend)
	}
	switch {
	case frame != noFrame && (t.phase != inRemark || frame == framePython):
		return t.begin(at, phaseOf(text, frame), t.messageBefore(frame), amend)
	case exception:
		return t.begin(at, phaseOf(text, frame), sourceAtEnd(t.loose), amend)
	case t.phase == inMessage && !isRecord(text) && !startsWithLevel(text) && !isWarning(text):
		t.remember(at, text) // the message may continue, and quote a level
	case level == "error" && isIndented(text): // within an object that Node prints
		return t.begin(at, inLogged, t.objectBefore(), amend)
	case level == "error" && text[0] != '{':
		return t.begin(at, inLogged, sourceAtEnd(t.loose), amend)
	case level != "", strings.HasPrefix(text, "Trace: "), text == "Trace": // console.trace
		t.phase, t.loose = inRemark, t.loose[:0]
	case t.phase != inRemark || !isIndented(text):
		t.remember(at, text)
	}
	return Mark{Level: cmp.Or(level, "info")}
}

// AppendTo marks the next line, and appends it to lines. It amends those that are in lines.
func (t *Tracer) AppendTo(lines []Entry, e Entry) []Entry {
	m := t.Next(e.At, e.Text, func(at int64, m Mark) bool {
		for i := len(lines) - 1; i >= 0 && lines[i].At >= at-int64(traceGap); i-- {
			if l := &lines[i]; l.At == at && len(l.Fields) >= 2 {
				l.Fields = append(m.Fields(), l.Fields[2:]...) // it had only a level
				return true
			}
		}
		return false
	})
	e.Fields = append(m.Fields(), e.Fields...)
	return append(lines, e)
}

// pause ends what cannot continue after a gap between two lines.
func (t *Tracer) pause(gap time.Duration) {
	if gap > traceGap || t.count >= maxTraceLines || gap > burstGap && (t.phase <= inLogged || len(t.loose) > 0) {
		t.phase, t.count, t.loose = outside, 0, t.loose[:0]
	}
}

func isIndented(text string) bool { return text == "" || text[0] == ' ' || text[0] == '\t' }

// isRecord reports whether a line begins as loggers begin a new record.
func isRecord(text string) bool {
	text = strings.TrimLeft(text, " ")
	_, timed := cutTime(text)
	return timed || strings.HasPrefix(text, `{"`)
}

func startsWithLevel(text string) bool {
	text = strings.TrimLeft(text, "[ ")
	return levelPrefix(text) != "" || len(text) > 1 && isUpper(text[1]) && levelWord(strings.ToLower(headOf(text))) != ""
}

// phaseOf returns the phase after an exception or a frame.
func phaseOf(text string, frame frameKind) phase {
	switch {
	case frame == framePython, text == traceback:
		return inTraceback
	case frame != noFrame, isTraceback(text): // all lines of a group are indented
		return inFrames
	case isRustPanic(text) && strings.HasSuffix(text, ":"):
		return inPanic
	}
	return inMessage
}

// continues reports whether a line and the loose ones belong to the current error. If so, it advances the phase.
func (t *Tracer) continues(text string, exception bool, frame frameKind) bool {
	adjacent := len(t.loose) == 0
	switch {
	case frame != noFrame:
		if !adjacent && t.phase == inFrames && frame != frameGo {
			return false
		}
		t.phase = phaseOf(text, frame)
	case t.phase == inPanic:
		t.phase = inMessage
	case opensCause(text):
		t.phase = inCause
		if !strings.HasSuffix(text, ":") { // it has the exception too
			t.phase = inMessage
		}
	case isTracePart(text):
	case isIndented(text) && !exception:
		if t.phase == inTraceback {
			return true
		}
		return (adjacent || text != "" && t.phase == inMessage) && (!isRecord(text) || strings.HasPrefix(text, "    "))
	case t.phase == inTraceback && !isTraceback(text) && !isRecord(text):
		t.phase = inMessage
	case exception && (t.phase == inLogged && !isRecord(text) && sourceAtEnd(t.loose) == nil || t.phase == inCause || t.isSameCrash(text)):
		t.phase = phaseOf(text, frame)
	default:
		return false
	}
	return true
}

// isSameCrash reports whether an exception is a part of the one before it, although nothing has announced it.
func (t *Tracer) isSameCrash(text string) bool {
	return t.phase == inMessage && (isRubyException(text) || isTraceback(text) && t.count == 1)
}

// extend adds the loose lines and the present one to the current error.
func (t *Tracer) extend(amend Amend) Mark {
	m := Mark{Level: "info", Continues: t.first}
	for _, l := range t.loose {
		amend(l.at, m)
	}
	t.count, t.loose = t.count+len(t.loose)+1, t.loose[:0]
	return m
}

// begin starts an error with the first of the earlier lines that can be amended, or else with the present one.
func (t *Tracer) begin(at int64, p phase, earlier []looseLine, amend Amend) Mark {
	t.phase, t.count = p, 1
	for i, l := range earlier {
		if amend(l.at, Mark{Level: "error"}) {
			t.first, t.loose = TimeID(time.Unix(0, l.at)), append(t.loose[:0], earlier[i+1:]...)
			return t.extend(amend)
		}
	}
	t.first, t.loose = TimeID(time.Unix(0, at)), t.loose[:0]
	return Mark{Level: "error"}
}

// TimeID formats the time of a line as ContinuesField has it.
func TimeID(at time.Time) string { return at.UTC().Format(time.RFC3339Nano) }

func (t *Tracer) remember(at int64, text string) {
	if t.phase == inRemark || isRecord(text) || len(t.loose) == maxLoose {
		t.phase, t.loose = outside, t.loose[:0]
	}
	t.loose = append(t.loose, looseLine{at, text})
}

// messageBefore returns the loose lines from the one that a first frame belongs to.
func (t *Tracer) messageBefore(frame frameKind) []looseLine {
	for i, l := range slices.Backward(t.loose) {
		if frame != framePython && !isIndented(l.text) && !isTracePart(l.text) {
			return t.loose[i-len(sourceAtEnd(t.loose[:i])):]
		}
	}
	return nil
}

// objectBefore is messageBefore if that line opens an object, and otherwise returns nil.
func (t *Tracer) objectBefore() []looseLine {
	if lines := t.messageBefore(frameOfError); lines != nil && strings.HasSuffix(lines[0].text, "{") {
		return lines
	}
	return nil
}

// sourceAtEnd returns the last lines in which Node or Bun quote the source code before an exception.
func sourceAtEnd(lines []looseLine) []looseLine {
	i := len(lines) - 1
	for i >= 0 && lines[i].text == "" {
		i--
	}
	if i < 1 || !isPointer(lines[i].text) {
		return nil
	}
	i--
	if i > 0 && !isNumbered(lines[i].text) && hasLineNumber(lines[i-1].text) {
		return lines[i-1:]
	}
	for i > 0 && isNumbered(lines[i-1].text) {
		i--
	}
	return lines[i:]
}

// isNumbered recognizes "12 | source code".
func isNumbered(text string) bool {
	rest, ok := cutDigits(strings.TrimLeft(text, " "))
	return ok && strings.HasPrefix(rest, " |")
}
