package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/docs"
)

func TestStandardTermsAreInHeadings(t *testing.T) {
	const terms = "cache, cron, environment variables, health check, SSO, RBAC, zero-downtime, reverse proxy, WAL, PITR, " +
		"point-in-time, rate limit, TLS, SSL, HTTPS, rollback, autoscaling, scale to zero, high availability, private networking, " +
		"monorepo, 2FA, TOTP, troubleshooting, CI, GitHub Actions"
	for term := range strings.SplitSeq(terms, ", ") {
		if !slices.ContainsFunc(docs.Search(term), func(m docs.Match) bool { return m.InHeading }) {
			t.Errorf("no heading has %q", term)
		}
	}
}

func TestManualStyle(t *testing.T) {
	question := regexp.MustCompile(`(?m)^#+ (What|Who|Which|Where|When)\b.*`)
	testReport := regexp.MustCompile(`make (bench-|faults)\S*|\bTest[A-Z]\w+`)
	for _, page := range docs.All() {
		if found := question.FindString(page.Markdown); found != "" {
			t.Errorf("%s: %q: name the feature in the heading", page.Ref, found)
		}
		if found := testReport.FindString(page.Markdown); found != "" && page.Ref != "benchmarks.md" {
			t.Errorf("%s names %q: measurements belong in benchmarks.md", page.Ref, found)
		}
	}
}
