package setting

import (
	"fmt"
	"strings"

	"paas/cluster"
)

// The names of the settings. A flag of "paas server" with the same name seeds a setting.
const (
	Domain          = "domain"
	OldDomains      = "old-domains"
	PublicURL       = "public-url"
	HTTPPort        = "http-port"
	HTTPSPort       = "https-port"
	TrustProxy      = "trust-proxy"
	FloatingAddress = "floating-address"
	DNSRecords      = "dns-records"
	ACMEEmail       = "acme-email"
	ACMEDirectory   = "acme-directory"
	ACMECA          = "acme-ca"
	ACMEKeyID       = "acme-eab-kid"
	ACMEKey         = "acme-eab-key"
	ACMEProfile     = "acme-profile"
	ACMESecond      = "acme-second"
	ACMESecondKeyID = "acme-second-eab-kid"
	ACMESecondKey   = "acme-second-eab-key"
	ACMEResolver    = "acme-resolver"
	BuildMemory     = "build-memory"
	BuildTime       = "build-time"
	BuildCacheDays  = "build-cache-days"
	BackupDays      = "backup-days"
	BackupTime      = "backup-time"
	BackupCache     = "backup-cache"
)

// LetsEncrypt is the ACME directory of a cluster that has an email address and no other directory.
const LetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// Key describes a setting.
type Key struct {
	Name    string
	Summary string
	// Default describes what applies without a value.
	Default string
	Example string
	// Secret values are stored encrypted, and never shown.
	Secret bool
	// File is set if the CLI takes the name of a file with the value.
	File bool
	// Level is the feature level that introduced it, or 0 for cluster.LevelSettings.
	Level int
	// parse returns the canonical form of a value that is not empty, or the reason to refuse it.
	parse func(string) (string, error)
}

// Keys returns all settings in the order in which they are shown.
func Keys() []Key {
	const directory = "https://acme.example.com/directory"
	return []Key{
		{Name: Domain, Summary: "Base domain; apps are at APP.DOMAIN", Example: "apps.example.com", parse: parseDomain},
		{Name: OldDomains, Summary: "Earlier base domains that are still served", Default: "none",
			Example: "old.example.com", parse: listOf(parseDomain)},
		{Name: PublicURL, Summary: "URL of the dashboard and the API in links", Default: "a server's address",
			Example: "https://paas.example.com", parse: parsePublicURL},
		{Name: HTTPPort, Summary: "HTTP port in URLs", Default: "80", Example: "8080", parse: between(1, 65535)},
		{Name: HTTPSPort, Summary: "HTTPS port in URLs", Default: "443", Example: "8443", parse: between(1, 65535)},
		{Name: TrustProxy, Summary: "Load balancers and CDNs whose forwarding headers are trusted", Default: "none",
			Example: "10.0.0.0/8,cloudflare", parse: listOf(parseProxy)},
		{Name: FloatingAddress, Summary: "IP address that moves to another router when one fails", Default: "none",
			Example: "10.0.0.100", Level: cluster.LevelEntry, parse: parseFloating},
		{Name: DNSRecords, Summary: "Keep the A and AAAA records pointed at the working routers", Default: "off",
			Example: On, Level: cluster.LevelEntry, parse: parseSwitch},
		{Name: ACMEEmail, Summary: "Account email; turns on public certificates", Default: "none",
			Example: "ops@example.com", parse: parseEmail},
		{Name: ACMEDirectory, Summary: "ACME directory of the CA", Default: "Let's Encrypt", Example: directory,
			parse: parseDirectory},
		{Name: ACMECA, Summary: "CA certificate (PEM) for the TLS of the directory", Default: "the system's roots",
			Example: "ca.pem", File: true, parse: parseRoots},
		{Name: ACMEKeyID, Summary: "Key ID for external account binding (EAB)", Default: "none", Example: "ID", parse: parseLine},
		{Name: ACMEKey, Summary: "EAB key", Default: "none", Example: "eab.key", Secret: true, File: true, parse: parseMACKey},
		{Name: ACMEProfile, Summary: "Certificate profile", Default: "the CA's", Example: "shortlived", parse: parseProfile},
		{Name: ACMESecond, Summary: "ACME directory of a fallback CA", Default: "none", Example: directory, parse: parseDirectory},
		{Name: ACMESecondKeyID, Summary: "EAB key ID for the fallback CA", Default: "none", Example: "ID", parse: parseLine},
		{Name: ACMESecondKey, Summary: "EAB key for the fallback CA", Default: "none", Example: "eab.key", Secret: true,
			File: true, parse: parseMACKey},
		{Name: ACMEResolver, Summary: "DNS server for public records, for split DNS", Default: "each node's own",
			Example: "192.0.2.53", parse: parseResolver},
		{Name: BuildMemory, Summary: "Memory limit for all builds together", Default: "50% of memory, at most 4G",
			Example: "2G", parse: parseBuildMemory},
		{Name: BuildTime, Summary: "Time limit for each build", Default: "20m", Example: "30m", parse: parseBuildTime},
		{Name: BuildCacheDays, Summary: "Days until unused build cache is deleted; 0 keeps it", Default: "30", Example: "7",
			parse: between(0, 3650)},
		{Name: BackupDays, Summary: "Days that data backups are kept; lowering it deletes older backups", Default: "7",
			Example: "30", parse: between(1, maxBackupDays)},
		{Name: BackupTime, Summary: "Time of day (UTC) of the daily full backups", Default: "24 hours after the last one",
			Example: "03:30", parse: parseTimeOfDay},
		{Name: BackupCache, Summary: "Disk space on each server for backups that the bucket also has", Default: defaultBackupCache,
			Example: "20G", Level: cluster.LevelIncrementalBackups, parse: parseBackupCache},
	}
}

// Find returns the setting with a name, or an error of KindInvalid.
func Find(name string) (Key, error) {
	var names []string
	for _, k := range Keys() {
		if k.Name == name {
			return k, nil
		}
		names = append(names, k.Name)
	}
	e := cluster.Invalid("cluster_setting", "there is no setting %s", cluster.Quote(name)).WithFix("list them", "paas settings")
	return Key{}, e.WithNearest(name, names)
}

// Limits of a value, and of one that comes from a file.
const (
	maxValueBytes = 4 << 10
	MaxFileBytes  = 256 << 10
)

// Parse returns the canonical form of a value, or an error of KindInvalid. The empty value selects the default.
func (k Key) Parse(text string) (value string, err error) {
	limit := maxValueBytes
	if k.File {
		limit = MaxFileBytes
	}
	switch {
	case len(text) > limit:
		err = fmt.Errorf("it is longer than %d KiB", limit>>10)
	case text != "" || k.Name == Domain:
		value, err = k.parse(strings.TrimSpace(text))
	}
	if err != nil {
		return "", cluster.Invalid("cluster_setting", "the value of %s is not valid", k.Name).Because("%v", err).
			WithFix("use a value such as "+k.Example, "paas settings set %s=%s", k.Name, k.Example)
	}
	return value, nil
}
