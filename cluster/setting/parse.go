package setting

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"paas/cluster"
)

// MinBuildMemory is the lowest memory limit for builds, in bytes.
const MinBuildMemory = 64 << 20

// Split returns the elements of a list, which commas or spaces separate.
func Split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

func listOf(parse func(string) (string, error)) func(string) (string, error) {
	return func(text string) (string, error) {
		var all []string
		for _, word := range Split(text) {
			value, err := parse(word)
			if err != nil {
				return "", err
			}
			if !slices.Contains(all, value) {
				all = append(all, value)
			}
		}
		return strings.Join(all, ","), nil
	}
}

func between(least, most int) func(string) (string, error) {
	return func(text string) (string, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return "", fmt.Errorf("it must be a number from %d to %d", least, most)
		}
		return strconv.Itoa(n), nil
	}
}

func parseDomain(text string) (string, error) {
	name := strings.TrimSuffix(strings.ToLower(text), ".")
	if _, err := netip.ParseAddr(name); err == nil || cluster.ValidateDomain(cluster.Hostname(name)) != nil {
		return "", fmt.Errorf("%s is not a domain name", cluster.Quote(text))
	}
	return name, nil
}

func parsePublicURL(text string) (string, error) {
	text = strings.TrimSuffix(strings.ToLower(text), "/")
	u, err := url.Parse(text)
	if err != nil || text != "https://"+u.Host || strings.HasSuffix(text, ":") {
		return "", errors.New("it must be https://HOST or https://HOST:PORT")
	}
	if _, err := netip.ParseAddr(u.Hostname()); err != nil && cluster.Hostname(u.Hostname()).Validate() != nil {
		return "", errors.New("its host is not a domain name or an IP address")
	}
	if _, err := between(1, 65535)(cmp.Or(u.Port(), "443")); err != nil {
		return "", errors.New("its port must be from 1 to 65535")
	}
	return strings.TrimSuffix(text, ":443"), nil
}

func parseProxy(word string) (string, error) {
	_, err := ParseProxies([]string{word})
	return strings.ToLower(word), err
}

func parseEmail(text string) (string, error) {
	if m, err := mail.ParseAddress(text); err != nil || m.Address != text {
		return "", errors.New("it must be a plain email address")
	}
	return parseLine(text)
}

func parseDirectory(text string) (string, error) {
	if u, err := url.Parse(text); err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return "", errors.New("it must be an https URL without a password")
	}
	return parseLine(text)
}

// Certificates returns only the certificates of a PEM file. It may also have a key, and users can read settings.
func Certificates(text string) string {
	var roots []byte
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil {
			roots = append(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: block.Bytes})...)
		}
	}
	return string(roots)
}

func parseRoots(text string) (string, error) {
	roots := Certificates(text)
	if roots == "" {
		return "", errors.New("it has no PEM certificate")
	}
	return roots, nil
}

func parseLine(text string) (string, error) { return text, cluster.ValidateLine("value", text) }

func parseProfile(text string) (string, error) { return text, cluster.ValidateLabel("profile", text) }

// parseMACKey accepts both alphabets of base64, with or without padding, because CAs print all of them.
func parseMACKey(text string) (string, error) {
	key := strings.NewReplacer("+", "-", "/", "_", "=", "", "\r", "", "\n", "").Replace(text)
	if _, err := base64.RawURLEncoding.DecodeString(key); err != nil || key == "" {
		return "", errors.New("it is not base64")
	}
	return key, nil
}

func parseResolver(text string) (string, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		text = netip.AddrPortFrom(ip, 53).String()
	}
	if at, err := netip.ParseAddrPort(text); err != nil || at.Port() == 0 {
		return "", errors.New("it must be an IP address, with an optional port")
	}
	return parseLine(text)
}

func parseBuildMemory(text string) (string, error) {
	if n, ok := cluster.ParseBytes(text); !ok || n < MinBuildMemory {
		return "", errors.New("it must be a size of at least 64M")
	}
	return text, nil
}

func parseBuildTime(text string) (string, error) {
	if d, err := time.ParseDuration(text); err != nil || d < time.Second || d > 24*time.Hour {
		return "", errors.New("it must be a duration from 1s to 24h")
	}
	return text, nil
}
