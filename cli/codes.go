package cli

import (
	"fmt"
	"slices"
	"strings"
)

// codeHelp explains error codes, as they appear in --json output, API problems, the router's error pages and failed
// deployments.
type codeHelp struct {
	codes string // separated by spaces
	why   string // the cause
	do    string // the remedy; commands are in back quotes, which are not printed
}

// allCodes returns the help for all codes. It is written for readers who have only the code, without the error's more
// specific message.
func allCodes() []codeHelp {
	return slices.Concat(requestCodes, deployCodes, appCodes, userCodes, hostCodes, valueCodes)
}

// codePage returns the help for an error code or exit code, or "" if there is none.
func codePage(code string) string {
	if line := exitLine(code); line != "" {
		return "exit code " + line + "\n\nAll of them: paas help exit-codes\n"
	}
	for _, h := range allCodes() {
		for c := range strings.FieldsSeq(h.codes) {
			if strings.EqualFold(c, code) {
				return fmt.Sprintf("error code %s\n\n  Why     %s\n  Do      %s\n", c, wrapText(h.why), wrapText(h.do))
			}
		}
	}
	return ""
}

// codeNames returns all codes, sorted.
func codeNames() []string {
	var names []string
	for _, h := range allCodes() {
		names = append(names, strings.Fields(h.codes)...)
	}
	slices.Sort(names)
	return names
}

// exitLine returns the line for code in the exit-codes topic.
func exitLine(code string) string {
	if strings.Trim(code, "0123456789") != "" || code == "" {
		return ""
	}
	for line := range strings.Lines(topics["exit-codes"]) {
		if number, text, ok := strings.Cut(strings.TrimSpace(line), " "); ok && number == code {
			return number + ": " + strings.TrimSpace(text)
		}
	}
	return ""
}

// codeWidth limits the lines of a page, in characters.
const codeWidth = 90

// wrapText wraps text and indents the continuation lines.
func wrapText(text string) string {
	var b strings.Builder
	at := 0
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, "`", "")) {
		if n := len([]rune(word)); at > 0 && at+1+n > codeWidth {
			b.WriteString("\n          ")
			at = 0
		} else if at > 0 {
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += len([]rune(word))
	}
	return b.String()
}

// codeList returns the page that lists all codes.
func codeList() string {
	var b strings.Builder
	b.WriteString("codes of errors\n\n  --json has them, the answers of the API, and the router's pages. Each has a page: paas help code CODE\n\n  ")
	b.WriteString(strings.ReplaceAll(wrapText(strings.Join(codeNames(), " ")), "\n          ", "\n  "))
	b.WriteString("\n")
	return b.String()
}

// valueCodes cover invalid arguments, flags and files.
var valueCodes = []codeHelp{
	{"arguments flag topic shell color progress all num lines since log-level",
		"An argument or flag of the command is missing, not known, or has a value that it cannot have.",
		"The message names it and what it takes. All of a command's: `paas help COMMAND`"},
	{"file secret basic-auth directory man",
		"A file or the input cannot be read or written, or is not what the command needs.",
		"Check its path and rights. A value that - stands for comes from the input."},
	{"label constraint check_path metrics rollout version",
		"A value is not in the form that its kind has: a label, a constraint, the path of a check, a time, a version.",
		"The message says the form. Those of paas.toml: `paas help paas.toml`"},
	{"build-memory build-time offer host-cpus host-memory tls-san trust-proxy",
		"A flag of the server has a value that it cannot have on this host.", "See what it takes: `paas help server`"},
}
