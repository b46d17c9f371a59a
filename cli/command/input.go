package command

import (
	"io"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"paas/api/rest"
	"paas/builder/plain"
	"paas/cluster"
	"paas/cluster/format"
)

// OpenInput opens the named file, or stdin for "-". The caller closes it.
func OpenInput(name string, stdin io.Reader) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(stdin), nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, cluster.NotFound("file", "cannot read %s", format.OneLine(name)).Because("%v", rest.RootCause(err))
	}
	return f, nil
}

// DecodeText decodes a text file in any supported encoding. Other data is returned unchanged, for the caller to
// validate.
func DecodeText(data []byte) string {
	if text, err := plain.Text(data); err == nil {
		return text
	}
	return string(data)
}

// SecretIn returns the exact bytes of the first line of an input. Older backups were encrypted with these bytes,
// including a carriage return.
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

// PasswordIn reads a password from the first line of an input. It decodes the text, because the password is shared with
// other systems and must not depend on the file's encoding.
func (in *Invocation) PasswordIn(name string) (cluster.Redacted, error) {
	r, err := OpenInput(name, in.Stdin)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	return FirstLine(r)
}

// FirstLine returns the decoded first line of r, without the line ending.
func FirstLine(r io.Reader) (cluster.Redacted, error) {
	data, err := readSecret(r)
	line, _, _ := strings.Cut(DecodeText(data), "\n")
	return cluster.Redacted(line), err
}

func readSecret(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, 4096))
	if err != nil {
		return nil, cluster.Invalid("secret", "cannot read the secret").Because("%v", err)
	}
	return data, nil
}

// CheckText rejects a secret that is not UTF-8. JSON encoding would alter it, and the server would store a secret that
// the user does not know. name identifies the secret in the error, such as "password".
func CheckText(name string, secret cluster.Redacted) error {
	if utf8.ValidString(secret.Reveal()) {
		return nil
	}
	return cluster.Invalid(name, "the %s is not valid text", name).Because("it contains invalid UTF-8")
}

// maxCertificateFile is far above the size of a chain with its key, in bytes.
const maxCertificateFile = 256 << 10

// ReadCA sets pem to the content of the file that --ca names. Without the flag, it leaves pem unchanged.
func (in *Invocation) ReadCA(pem *string) error {
	if in.String("ca") == "" {
		return nil
	}
	text, err := ReadCertificateFile(in.String("ca"))
	*pem = string(text)
	return err
}

// ReadCertificateFile reads a certificate or key file of at most 256 KiB.
func ReadCertificateFile(name string) ([]byte, error) {
	bad := cluster.Invalid("certificate_file", "cannot read %s", format.OneLine(name))
	f, err := os.Open(name)
	if err != nil {
		return nil, bad.Because("%v", rest.RootCause(err))
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, maxCertificateFile+1))
	if err != nil {
		return nil, bad.Because("%v", rest.RootCause(err))
	}
	if len(text) > maxCertificateFile {
		return nil, bad.Because("the file is too large to be a certificate")
	}
	return text, nil
}

// ParseDays parses a duration that may include days: "90d", "36h", "1d12h".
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
		return 0, cluster.Invalid("ttl", "--ttl %s is not a valid duration", format.OneLine(s)).WithHint("use a value such as 90d, 36h or 1d12h")
	}
	return time.Duration(n)*24*time.Hour + d, nil
}
