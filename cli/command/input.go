package command

import (
	"io"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"paas/builder/plain"
	"paas/cli/display"
	"paas/cluster"
)

// OpenInput opens a file that a person named; "-" is stdin. The caller closes it.
func OpenInput(name string, stdin io.Reader) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(stdin), nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, cluster.NotFound("file", "%s cannot be read", display.OneLine(name)).Because("%v", display.Innermost(err))
	}
	return f, nil
}

// DecodeText is the text of a file in whichever form it was saved. What is certainly none of
// them stays as it is, for a judge that knows what it needs.
func DecodeText(data []byte) string {
	if text, err := plain.Text(data); err == nil {
		return text
	}
	return string(data)
}

// SecretIn reads the secret in the first line of an input, byte by byte: older backups were
// sealed with what their file holds, a carriage return included.
func (in *Invocation) SecretIn(name string) (cluster.Redacted, error) {
	r, err := OpenInput(name, in.Stdin)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	data, err := readSecret(r)
	line, _, _ := strings.Cut(string(data), "\n")
	return cluster.Redacted(line), err
}

// PasswordIn reads a password that others know, too, from the first line of an input: the
// form in which the file was saved is no part of it.
func (in *Invocation) PasswordIn(name string) (cluster.Redacted, error) {
	r, err := OpenInput(name, in.Stdin)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	return FirstLine(r)
}

// FirstLine is the text of the first line, without its end.
func FirstLine(r io.Reader) (cluster.Redacted, error) {
	data, err := readSecret(r)
	line, _, _ := strings.Cut(DecodeText(data), "\n")
	return cluster.Redacted(line), err
}

func readSecret(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, 4096))
	if err != nil {
		return nil, cluster.Invalid("secret", "the secret cannot be read").Because("%v", err)
	}
	return data, nil
}

// CheckText refuses a secret that JSON would change on its way: the server would store another one,
// and the person could not use theirs. what names the secret in the error: password.
func CheckText(what string, secret cluster.Redacted) error {
	if utf8.ValidString(secret.Reveal()) {
		return nil
	}
	return cluster.Invalid(what, "the %s is not text", what).Because("it holds bytes that are not UTF-8")
}

// maxCertificateFile is far more than a chain with its key has.
const maxCertificateFile = 256 << 10

// ReadCertificateFile reads a certificate or key file of at most 256 KiB.
func ReadCertificateFile(name string) ([]byte, error) {
	bad := cluster.Invalid("certificate_file", "%s cannot be read", display.OneLine(name))
	f, err := os.Open(name)
	if err != nil {
		return nil, bad.Because("%v", display.Innermost(err))
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, maxCertificateFile+1))
	if err != nil {
		return nil, bad.Because("%v", display.Innermost(err))
	}
	if len(text) > maxCertificateFile {
		return nil, bad.Because("it is larger than any certificate")
	}
	return text, nil
}

// ParseDays reads a duration that may be in days, which are what people count
// such times in: "90d", "36h", "1d12h".
func ParseDays(s string) (time.Duration, error) {
	days, rest, found := strings.Cut(s, "d")
	if !found {
		days, rest = "0", s
	}
	n, err := strconv.ParseUint(days, 10, 16)
	var d time.Duration
	if err == nil && rest != "" {
		d, err = time.ParseDuration(rest)
	}
	if err != nil || d < 0 || n == 0 && d == 0 {
		return 0, cluster.Invalid("ttl", "--ttl %s is not a time", display.OneLine(s)).WithHint("write it as 90d, 36h or 1d12h")
	}
	return time.Duration(n)*24*time.Hour + d, nil
}
