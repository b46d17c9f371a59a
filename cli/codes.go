package cli

import (
	"fmt"
	"slices"
	"strings"

	"paas/cli/manual"
)

// codeHelp explains error codes, as they appear in --json output, API problems, the router's error pages and failed
// deployments.
type codeHelp struct {
	codes string // separated by spaces
	why   string // the cause
	do    string // the remedy; commands are in back quotes, which are not printed
}

// codeGroup is a section of the reference of error codes.
type codeGroup struct {
	title string
	codes []codeHelp
}

func codeGroups() []codeGroup {
	return []codeGroup{
		{"Router and API errors", requestCodes}, {"Build and deployment errors", deployCodes}, {"App errors", appCodes},
		{"Job errors", jobCodes}, {"Git source errors", sourceCodes}, {"Credential errors", credentialCodes},
		{"Port errors", portCodes}, {"Project errors", projectCodes},
		{"User errors", userCodes}, {"Node errors", hostCodes}, {"Argument errors", valueCodes},
	}
}

// allCodes returns the help for all codes. It is written for readers who have only the code, without the error's more
// specific message.
func allCodes() (all []codeHelp) {
	for _, group := range codeGroups() {
		all = append(all, group.codes...)
	}
	return all
}

// codePage returns the help for an error code or exit code, or "" if there is none.
func codePage(code string) string {
	if line := exitLine(code); line != "" {
		return "exit code " + line + "\n\nList all of them: paas help exit-codes\n"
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

// exitLine returns the row for code in the manual's table of exit codes.
func exitLine(code string) string {
	if strings.Trim(code, "0123456789") != "" || code == "" {
		return ""
	}
	table, _ := manual.Topic("exit-codes")
	for line := range strings.Lines(table.Markdown) {
		if meaning, ok := strings.CutPrefix(line, "| "+code+" | "); ok {
			return code + ": " + strings.ReplaceAll(strings.TrimRight(meaning, " |\n"), "`", "")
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
	b.WriteString("Error codes\n\n  They appear in --json output, API responses and the router's error pages.\n" +
		"  To explain one, run: paas help code CODE\n\n  ")
	b.WriteString(strings.ReplaceAll(wrapText(strings.Join(codeNames(), " ")), "\n          ", "\n  "))
	b.WriteString("\n")
	return b.String()
}

// valueCodes cover invalid arguments, flags and files.
var valueCodes = []codeHelp{
	{"arguments flag topic shell color progress all num lines since log-level",
		"An argument or flag is missing, unknown or invalid.", "Check the command's usage: `paas help COMMAND`"},
	{"file secret basic-auth directory man",
		"A file or stdin cannot be read or written, or has the wrong content.",
		"Check the path and its permissions. The value - reads from stdin."},
	{"label constraint check_path metrics rollout version",
		"A label, constraint, health check path, duration or version is malformed.",
		"Use the format that the message shows. For paas.toml, see: `paas help paas.toml`"},
	{"build-memory build-time floating-hook offer host-cpus host-memory public-ip tls-san trust-proxy",
		"A server flag has a value that is invalid on this host.", "Check the flag's description: `paas help server`"},
}
