package plain

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// in16 writes text in UTF-16 without a mark.
func in16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestTextEncodings(t *testing.T) {
	const text = "web: caf\u00e9 \u20ac \U0001f680\nworker: b\n"
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	little, big := binary.LittleEndian, binary.BigEndian
	for form, file := range map[string]string{
		"UTF-8": text, "UTF-8 with mark": "\ufeff" + text, "CRLF": windows, "CR": strings.ReplaceAll(text, "\n", "\r"),
		"CRCRLF": strings.ReplaceAll(text, "\n", "\r\r\n"), "mixed line ends": "web: caf\u00e9 \u20ac \U0001f680\r\nworker: b\n",
		"UTF-16LE": "\xff\xfe" + in16(little, windows), "UTF-16BE": "\xfe\xff" + in16(big, windows),
		"UTF-16LE without mark": in16(little, windows), "UTF-16BE without mark": in16(big, windows),
		"NUL at the end": text + "\x00\x00", "Ctrl-Z at the end": text +
			"\x1a", "joined files": "web: caf\u00e9 \u20ac \U0001f680\n\ufeffworker: b\n",
	} {
		if got, err := Text([]byte(file)); err != nil || got != text {
			t.Errorf("%s: %q, %v", form, got, err)
		}
	}
	chinese := "A=\u4e0a\u6d77\n"
	if got, err := Text([]byte("\xff\xfe" + in16(little, chinese))); err != nil || got != chinese {
		t.Errorf("%q, %v", got, err)
	}
	if got, err := Text(nil); err != nil || got != "" {
		t.Errorf("an empty file is %q, %v", got, err)
	}
}

func TestTextRejectsAmbiguousEncodings(t *testing.T) {
	little := binary.LittleEndian
	for form, c := range map[string]struct {
		file string
		line int
		why  string
	}{
		"legacy code page":     {"a\r\ncaf\xe9\r\n", 2, "not valid UTF-8"},
		"UTF-16 after UTF-8":   {"node_modules\n" + in16(little, "secret.txt\r\n"), 2, "NUL bytes"},
		"UTF-8 after UTF-16":   {"\xff\xfe" + in16(little, "a\r\n") + "secret.txt\r\n", 0, "only partly UTF-16"},
		"LF after UTF-16":      {"\xff\xfe" + in16(little, "a\r\n") + "abc\n", 0, "only partly UTF-16"},
		"a short line before":  {"x\n" + in16(little, "secret.txt\r\n"), 2, "NUL bytes"},
		"cut UTF-16":           {"\xff\xfea\x00b", 0, "only partly UTF-16"},
		"a program":            {"\x7fELF\x02\x01\x01\x00\x00\x00\x00\x03\x00", 1, "NUL bytes"},
		"nothing but NUL":      {"\x00\x00\x00\x00\x00\x00\x00\x00", 0, "only NUL bytes"},
		"legacy, and CR alone": {"a\rb\rcaf\xe9\r", 3, "not valid UTF-8"},
	} {
		got, err := Text([]byte(c.file))
		var e *NotText
		if !errors.As(err, &e) || e.Line != c.line || !strings.Contains(e.Reason, c.why) || e.Hint == "" {
			t.Errorf("%s: %q, %v", form, got, err)
		}
	}
}

func TestCommentsMayBeOfAnyCodePage(t *testing.T) {
	if got, err := Commented([]byte("# d\xe9j\xe0\r\n\t#\xfc\r\na\r\n")); err != nil || got != "# d\ufffdj\ufffd\n\t#\ufffd\na\n" {
		t.Errorf("%q, %v", got, err)
	}
	var e *NotText
	if got, err := Commented([]byte("# \xe9\nb # \xe9\n")); !errors.As(err, &e) || e.Line != 2 {
		t.Errorf("%q, %v", got, err)
	}
}

func FuzzText(f *testing.F) {
	for _, seed := range []string{"a\r\nb", "\xff\xfea\x00", "\xfe\xff\x00a", "a\x00b\x00\n\x00", "\xe9",
		"\ufeff\n\ufeff", "# \xe9\r\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, read := range []func([]byte) (string, error){Text, Commented} {
			text, err := read(data)
			if err != nil {
				continue
			}
			if !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\r") {
				t.Fatalf("%q became %q", data, text)
			}
		}
	})
}
