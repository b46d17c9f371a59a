package host

import (
	"context"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// TrustVerb returns the command "paas trust".
func TrustVerb() *command.Verb {
	return &command.Verb{Name: "trust", Group: command.GroupOperate, Summary: "export the internal CA certificate for browsers",
		Needs: command.NeedsServer, Run: trust,
		About: "Private domains such as APP.localhost use certificates from the cluster's internal CA. This command\n" +
			"saves the CA certificate and prints instructions for trusting it. It does not modify any trust\n" +
			"store.",
		Flags: []cli.Flag{&cli.BoolFlag{Name: "print", Usage: "print the certificate (PEM) instead of saving it"},
			&cli.StringFlag{Name: "out", Aliases: []string{"o"}, Usage: "`FILE`: path to save the certificate to"}},
		Examples: []string{"paas trust", "paas trust --print > edge-ca.pem"}}
}

func trust(ctx context.Context, in *command.Invocation) error {
	s, err := in.Client.Status(ctx)
	if err != nil {
		return err
	}
	if in.Bool("print") {
		_, err := io.WriteString(in.Out.Out, s.EdgeCA)
		return err
	}
	name := in.String("out")
	if name == "" {
		files, err := command.OpenSettings(in.Env)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(files.Dir, 0o700); err != nil {
			return err
		}
		name = files.Dir + "/edge-ca-" + string(s.ID) + ".pem"
	}
	if err := os.WriteFile(name, []byte(s.EdgeCA), 0o644); err != nil {
		return cluster.Invalid("file", "cannot write %s", name).Because("%v", err)
	}
	return in.Print(struct {
		File string `json:"file"`
	}{name}, func(o *display.Output) {
		file := format.ShellQuote(name)
		o.Done("internal CA certificate saved to %s", name)
		o.Printf("  Debian, Ubuntu  sudo install -m 0644 %s /usr/local/share/ca-certificates/paas-%s.crt && sudo update-ca-certificates\n", file, s.ID)
		o.Printf("  Firefox, Chrome certutil -d sql:$HOME/.pki/nssdb -A -t C,, -n paas-%s -i %s\n", s.ID, file)
		o.Printf("  curl            curl --cacert %s %s\n", file, s.Ports().SecureURL("APP."+s.Domain))
	})
}
