package plain

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"paas/cluster"
)

// NotText is the error for a file that cannot be decoded. Why is the reason, and Do the remedy.
type NotText struct {
	Line   int // 0 for the file as a whole
	Reason string
	Hint   string
}

// Error names the line and the reason. It never includes the content, which may be a secret.
func (e *NotText) Error() string {
	if e.Line == 0 {
		return e.Reason
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Reason)
}

// SaveAsUTF8 is the remedy for every encoding that cannot be detected with certainty.
const SaveAsUTF8 = "save the file as UTF-8"

// lineEnds normalizes the line ends of Windows, of botched file transfers, and of classic Mac OS.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// Text decodes a file in UTF-8 or UTF-16, with or without a byte-order mark, and with any line ends. The result has no
// byte-order marks or carriage returns. A legacy code page is an error of type *NotText, because it cannot be
// identified from the file.
func Text(data []byte) (string, error) {
	text, err := Decoded(data)
	if err != nil {
		return "", err
	}
	text = lineEnds.Replace(text)
	return strings.ReplaceAll(text, "\n\ufeff", "\n"), nil // concatenated files have a mark in the middle
}

// Decoded is like Text but preserves line ends, for values that are stored verbatim.
func Decoded(data []byte) (string, error) {
	text, err := decode(data)
	if err != nil {
		return "", err
	}
	if text != "" && strings.Trim(text, "\x00") == "" {
		return "", &NotText{0, "the file contains only NUL bytes, possibly from an interrupted save",
			"save the file again"}
	}
	text = strings.TrimRight(text, "\x00\x1a") // some programs end a file with them
	if i := firstLine(text, func(line string) bool { return !utf8.ValidString(line) }); i > 0 {
		return "", &NotText{i, "the line is not valid UTF-8", SaveAsUTF8}
	}
	if i := firstLine(text, func(line string) bool { return strings.ContainsRune(line, 0) }); i > 0 {
		return "", &NotText{i, "the line contains NUL bytes, possibly UTF-16 text appended by a Windows shell", SaveAsUTF8}
	}
	return text, nil
}

// Commented is like Text, for files in which # begins a comment. Comment lines may be in any code page; their invalid
// bytes become U+FFFD.
func Commented(data []byte) (string, error) {
	text, err := Text(data)
	if err == nil || byteOrder(data) != nil {
		return text, err
	}
	lines := strings.SplitAfter(lineEnds.Replace(string(data)), "\n")
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			lines[i] = strings.ToValidUTF8(line, "\ufffd")
		}
	}
	return Text([]byte(strings.Join(lines, "")))
}

func firstLine(text string, is func(string) bool) int {
	if !is(text) {
		return 0
	}
	n := 1
	for line := range strings.Lines(lineEnds.Replace(text)) {
		if is(line) {
			return n
		}
		n++
	}
	return n
}

// appendedRE finds an ASCII line in text that was decoded as UTF-16. Two letters decode to a Chinese character. A line
// end and the byte before it decode to a Gurmukhi character, or to the unassigned U+0A0D.
var appendedRE = cluster.Pattern(`\x{0a0d}|[\x{2020}-\x{7e7e}][\x{0a20}-\x{0a7e}]`)

// decode converts data to UTF-8 if it is certainly UTF-16, and leaves other data unchanged.
func decode(data []byte) (string, error) {
	order := byteOrder(data)
	if order == nil {
		return string(bytes.TrimPrefix(data, []byte("\ufeff"))), nil
	}
	broken := &NotText{0, "the file is only partly UTF-16, possibly because another program appended to it", SaveAsUTF8}
	if len(data)%2 != 0 {
		return "", broken
	}
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	text := strings.TrimPrefix(string(utf16.Decode(units)), "\ufeff")
	if strings.ContainsRune(text, utf8.RuneError) || appendedRE().MatchString(text) {
		return "", broken
	}
	return text, nil
}

// byteOrder returns the byte order of a UTF-16 file, or nil for other files. Without a byte-order mark, it recognizes
// files that are mostly ASCII with a NUL byte on the same side of each character.
func byteOrder(data []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return binary.BigEndian
	case bytes.IndexByte(data, 0) < 0:
		return nil
	}
	var zeros [2]int
	for i, c := range data {
		if c == 0 {
			zeros[i%2]++
		}
		if beside := i ^ 1; c == '\n' && beside < len(data) && data[beside] != 0 {
			return nil // a line with one byte per character
		}
	}
	switch most := len(data) * 3 / 8; { // three of four characters
	case len(data) < 4:
	case zeros[0] == 0 && zeros[1] > most:
		return binary.LittleEndian
	case zeros[1] == 0 && zeros[0] > most:
		return binary.BigEndian
	}
	return nil
}
