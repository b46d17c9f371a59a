package notify

import (
	"crypto/tls"
	"crypto/x509"
	"net/mail"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"paas/cluster"
)

// maxURL and maxCA limit the length of a URL and of CA certificates, in bytes.
const maxURL, maxCA = 2000, 16 << 10

// Access holds the address and credentials of a target. It is stored as encrypted JSON, so fields may only be added.
type Access struct {
	// URL is the address of a webhook or chat webhook, or the base URL of an Alertmanager.
	URL string `json:"url,omitempty"`
	// Key signs webhook requests.
	Key string `json:"key,omitempty"`
	// To and From are e-mail addresses. SMTP is the mail server; see parseMailServer. For Telegram, To is the chat.
	To   string `json:"to,omitempty"`
	From string `json:"from,omitempty"`
	SMTP string `json:"smtp,omitempty"`
	// User and Password authenticate to the mail server. Without a User, authentication is skipped.
	// Password is also the token of Telegram or ntfy.
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	// CA holds the trusted CA certificates as PEM. If empty, the host's roots are used.
	CA string `json:"ca,omitempty"`
}

// tlsConfig returns a new configuration that trusts a's CA.
func (a *Access) tlsConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if a.CA != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(a.CA)) // Check has parsed it
	}
	return config
}

var hostRE = cluster.Pattern(`^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?$`)

// Check validates a for a kind of target, and returns the part of its address that is safe to display. The path of a
// URL is often its only secret.
func (a *Access) Check(kind cluster.TargetKind) (shown string, err error) {
	if err := kind.Validate(); err != nil {
		return "", err
	}
	if a.CA != "" && (len(a.CA) > maxCA || !x509.NewCertPool().AppendCertsFromPEM([]byte(a.CA))) {
		return "", cluster.Invalid("ca", "the channel's CA certificate is not valid").
			Because("it must be a PEM certificate of at most %d KiB", maxCA>>10)
	}
	switch kind {
	case cluster.TargetEmail:
		return a.checkMail()
	case cluster.TargetTelegram:
		return a.checkTelegram()
	case cluster.TargetNtfy:
		return a.checkNtfy()
	}
	return a.checkURL(kind)
}

// checkURL validates an Access that has nothing but a URL.
func (a *Access) checkURL(kind cluster.TargetKind) (shown string, err error) {
	if a.To+a.From+a.SMTP+a.User+a.Password != "" {
		return "", cluster.Invalid("target", "a %s channel does not use email settings", kind).
			WithFix("for email", "paas alerts targets add NAME --email ADDRESS --smtp HOST:PORT")
	}
	u, err := url.Parse(a.URL)
	bad := cluster.Invalid("url", "the URL is not valid").WithHint("for example: https://alerts.example.com/hook")
	switch {
	case err != nil: // the error would repeat the URL
		return "", bad.Because("it must be a well-formed URL that starts with http:// or https://")
	case len(a.URL) > maxURL:
		return "", bad.Because("it must be a URL of at most %d bytes", maxURL)
	case u.Scheme != "http" && u.Scheme != "https":
		return "", bad.Because("it must start with http:// or https://")
	case !validHost(u.Hostname()) || u.Port() != "" && !validPort(u.Port()):
		return "", bad.Because("it has no host")
	case u.Fragment != "":
		return "", bad.Because("it must not have a fragment (#)")
	case a.CA != "" && u.Scheme == "http":
		return "", cluster.Invalid("ca", "the channel cannot use a CA certificate").Because("its URL does not use TLS").
			WithHint("use https://")
	}
	return u.Scheme + "://" + u.Host, nil
}

func (a *Access) checkMail() (shown string, err error) {
	if a.URL != "" {
		return "", cluster.Invalid("url", "an email channel cannot have a URL").
			WithFlags("set the SMTP server instead", "smtp=HOST:PORT")
	}
	for _, address := range []string{a.To, a.From} {
		parsed, err := mail.ParseAddress(address)
		if err != nil || parsed.Address != address || len(address) > 200 || cluster.ValidateLine("address", address) != nil {
			return "", cluster.Invalid("email", "%.60q is not a valid email address", address).
				WithFlags("for example", "email=ops@example.com")
		}
	}
	if _, ok := parseMailServer(a.SMTP); !ok {
		return "", cluster.Invalid("smtp", "%.60q is not a valid SMTP server address", a.SMTP).
			WithFixes(cluster.FlagFix("for example", "smtp=mail.example.com:587"),
				cluster.FlagFix("or for implicit TLS", "smtp=smtps://mail.example.com:2465"))
	}
	if a.User == "" && a.Password != "" {
		return "", cluster.Invalid("user", "a password requires a user name").WithFlags("set one", "user=NAME")
	}
	if a.User != "" && cluster.ValidateLine("user", a.User) != nil ||
		len(a.Password) > 1000 || strings.ContainsAny(a.Password, "\x00\r\n") {
		return "", cluster.Invalid("user", "the SMTP user name or password is not valid").Because("each must be a single line")
	}
	return a.To, nil
}

func validHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || hostRE().MatchString(host)
}

func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}
