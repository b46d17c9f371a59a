package notify

import (
	"fmt"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// maxChatBytes limits the text of a chat message. Discord refuses more than 2,000 characters.
	maxChatBytes = 1900
	// maxChatLine limits the line of one alert before it is escaped, which makes it up to 5 times as long.
	maxChatLine = 280
)

// chatLines returns the escaped lines of a chat message. Alerts that do not fit are only counted.
func (n *Notification) chatLines(escape func(string) string) []string {
	all := n.alertLines()
	left := maxChatBytes - len(n.footer()) - len("and 100000 more; list them: paas alerts\n")
	var lines []string
	for i, line := range all {
		line = format.Truncate(line, maxChatLine)
		line = escape(line)
		if left -= len(line) + 1; left < 0 {
			lines = append(lines, fmt.Sprintf("and %d more; list them: paas alerts", len(all)-i))
			break
		}
		lines = append(lines, line)
	}
	return append(lines, n.footer())
}

func (n *Notification) slackMessage() map[string]string {
	return map[string]string{"text": strings.Join(n.chatLines(escapeChat), "\n")}
}

var (
	// atSignRE matches the middle of an email address or an image reference, or else an at sign alone.
	atSignRE = cluster.Pattern(`[A-Za-z0-9]@[A-Za-z0-9-]+[.:]|@`)
	// linkTargetRE matches the joint between the text and the target of a Markdown link.
	linkTargetRE = cluster.Pattern(`\]([^!-~\pL]*\()`)
)

// escapeChat keeps a line from mentioning anyone, and from hiding the target of a link. Discord and Mattermost accept
// Slack's format, but also read Markdown and bare mentions. The three have no common escape, and may drop invisible
// characters, so those signs become their full-width forms.
func escapeChat(line string) string {
	line = linkTargetRE().ReplaceAllString(escapeMentions(line), "］$1")
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(line)
}

func escapeMentions(line string) string {
	line = strings.Join(strings.Fields(line), " ") // a line of its own could define a link
	return atSignRE().ReplaceAllStringFunc(line, func(at string) string {
		if at == "@" || strings.Contains(at, "@everyone") || strings.Contains(at, "@here") { // Discord finds these within words
			return strings.Replace(at, "@", "＠", 1)
		}
		return at
	})
}

// teamsMessage returns an Adaptive Card, the only body that a Teams workflow posts. A TextRun is not read as Markdown.
func (n *Notification) teamsMessage() map[string]any {
	type object = map[string]any
	var blocks []object
	for _, line := range n.chatLines(func(line string) string { return line }) {
		blocks = append(blocks, object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": line}}})
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard",
		"version": "1.2", "body": blocks}
	return object{"type": "message",
		"attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}}}
}
