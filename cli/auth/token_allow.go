package auth

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func allowVerb() *command.Verb {
	return &command.Verb{Name: "allow", Summary: "let CI jobs log in with an OIDC token instead of a stored secret",
		Args: "NAME", Takes: command.One, Needs: command.NeedsServer, Run: allowCI,
		About: "Creates a CI rule. A job whose ID token has all of the rule's claims gets a token for 1 hour from\n" +
			"paas login --ci. Revoking the rule with paas token revoke also revokes those tokens.\n" +
			"\n" +
			"  GitHub   issuer https://token.actions.githubusercontent.com; claims repository_id, ref\n" +
			"  GitLab   issuer https://gitlab.com, or your server; claims project_id, ref, ref_type\n" +
			"  Forgejo  issuer https://HOST/api/actions; claims repository_id, ref\n" +
			"\n" +
			"The repository's numeric ID is required; on GitHub, gh api repos/OWNER/NAME --jq .id prints it. A value\n" +
			"that ends with * is a prefix. Jobs that strangers can start are refused unless the rule names their\n" +
			"event: event_name=pull_request_target, workflow_run or issue_comment, or\n" +
			"pipeline_source=merge_request_event. GitHub Enterprise Server's issuer is https://HOST/_services/token.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "issuer", Usage: "`URL`: OIDC issuer of the CI system"},
			&cli.StringSliceFlag{Name: "claim", Usage: "`NAME=VALUE`: claim that the ID token must have; repeatable"},
			&cli.StringFlag{Name: "scope", Usage: "`SCOPE`: permissions of the jobs: read, deploy or admin", Value: "deploy"},
			&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"}, Usage: "`APP`: restrict the jobs to this app; repeatable"},
			&cli.StringFlag{Name: "ttl", Usage: "`DURATION`: time until the rule expires, at most 366d", Value: "366d"},
			&cli.StringFlag{Name: "ca", Usage: "`FILE`: CA certificate (PEM) of an issuer without a public certificate"},
		},
		Examples: []string{
			"paas token allow ci -a shop --issuer https://token.actions.githubusercontent.com --claim repository_id=456789 --claim ref=refs/heads/main",
			"paas token allow ci -a shop --issuer https://gitlab.com --claim project_id=20 --claim ref=main --claim ref_type=branch"}}
}

func allowCI(ctx context.Context, in *command.Invocation) error {
	body, err := readRule(in)
	if err != nil {
		return err
	}
	in.Header()
	rule, err := in.Client.CreateCIRule(ctx, body)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(body.Claims)), narrowsBranches) {
		in.Out.Warnf("the rule allows jobs of every branch of the repository; to restrict it, add the claim ref")
	}
	return in.Print(rule, func(o *display.Output) {
		o.Done("CI rule %s (%s) created; it expires on %s", rule.Name, rule.ID, format.LocalDate(rule.ExpiresAt))
		o.Notef("  ID tokens must have the audience %s. In the job, run:\n", rule.Audience)
		o.Next(ciLoginCommand(in.Target, rule.Audience) + " --rule " + display.ShellWord(rule.Name))
	})
}

// narrowsBranches reports whether a claim selects among the branches of a repository.
func narrowsBranches(claim string) bool {
	return strings.HasPrefix(claim, "ref") || strings.HasSuffix(claim, "_ref") || strings.HasPrefix(claim, "environment")
}

// ciLoginCommand returns the login command for the server that t names, which works without a public certificate.
func ciLoginCommand(t *command.Target, audience string) string {
	line := "paas login --ci " + t.Server
	if at, err := ServerURL(t.Server); err != nil || defaultAudience(at) != audience {
		line += " --audience " + audience
	}
	if fingerprint, err := command.FingerprintOf(t.CA); err == nil {
		line += " --ca-fingerprint " + fingerprint
	}
	return line
}

func readRule(in *command.Invocation) (r api.CreateCIRule, err error) {
	r = api.CreateCIRule{Name: in.Arg(0), Apps: appsFlag(in), Issuer: in.String("issuer"), Claims: map[string]string{}}
	if r.Issuer == "" {
		return r, cluster.Invalid("issuer", "the rule requires --issuer").
			WithHint("see the issuer URL of each CI system: paas help token allow")
	}
	if r.TTL, err = command.ParseDays(in.String("ttl")); err != nil {
		return r, err
	}
	if r.Scope, err = scopeFlag(in); err != nil {
		return r, err
	}
	for _, text := range in.Context.StringSlice("claim") {
		name, value, found := strings.Cut(text, "=")
		if _, twice := r.Claims[name]; twice || !found {
			return r, cluster.Invalid("claim", "invalid --claim %.60q", text).
				Because("it must be NAME=VALUE, and each name can appear once").WithHint("for example: --claim repository_id=456789")
		}
		r.Claims[name] = value
	}
	if err := in.ReadCA(&r.CA); err != nil {
		return r, err
	}
	return r, (&cluster.CIRule{Issuer: r.Issuer, Claims: r.Claims, CA: r.CA}).Validate()
}
