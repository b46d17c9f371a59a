package install

import (
	"slices"
	"strings"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/service"
	"paas/cluster"
)

// readRestore reads --restore and its flags; it returns nil without them.
func readRestore(in *command.Invocation) (*service.Restore, error) {
	if !in.IsSet("restore") {
		return nil, host.NoRestoreFlags(in)
	}
	for _, name := range []string{"join", "domain"} {
		if in.IsSet(name) {
			return nil, cluster.Invalid("arguments", "--%s cannot be combined with --restore", name).
				Because("the backup has the cluster and its domain").WithHint("to change the domain afterwards: paas settings set domain=DOMAIN")
		}
	}
	return host.ReadRestore(in, in.String("restore"))
}

// followRestore points the contexts of a restored cluster to its new server t. They remember the old addresses, by
// which git remotes still find their apps.
func followRestore(files command.Settings, t *command.Target) error {
	return files.Change(func(f *command.ContextFile, _ *command.CredentialFile) error {
		var names, former []string
		for name, old := range f.Context {
			if old.Data != "" || !files.SameCluster(name, t) {
				continue
			}
			names, former = append(names, name), append(append(former, old.Former...), old.Server)
			for _, address := range old.Servers {
				former = append(former, "https://"+address)
			}
		}
		slices.Sort(former)
		former = slices.DeleteFunc(slices.Compact(former), func(server string) bool { return server == t.Server })
		for _, name := range names {
			f.Context[name] = command.ContextRecord{Server: t.Server, Former: former}
		}
		return nil
	})
}

// printNewAddress names what is left to do once the server has another address.
func printNewAddress(o *display.Output, domain string) {
	if strings.HasSuffix(domain, ".sslip.io") {
		o.Notef("  %s names the old IP address. If that has changed: paas settings set domain=DOMAIN\n", domain)
	} else {
		o.Notef("  Point the DNS records of %[1]s, *.%[1]s and your custom domains to this host.\n", domain)
	}
	o.Notef("  In each clone of an app, run: paas git remote\n")
}
