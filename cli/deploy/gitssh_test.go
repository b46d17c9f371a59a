package deploy

import (
	"testing"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func TestSSHAddressPrefersTheContextsHost(t *testing.T) {
	for _, c := range []struct {
		host      string
		addresses []string
		want      string
	}{
		{"paas.example.com", []string{"10.0.0.1:2222"}, "paas.example.com:2222"},
		{"paas.example.com", []string{"10.0.0.1:2222", "10.0.0.2:2222"}, "paas.example.com:2222"},
		{"paas.example.com", []string{"", "10.0.0.2:2222"}, "10.0.0.2:2222"},
		{"10.0.0.2", []string{"10.0.0.1:22", "10.0.0.2:2222"}, "10.0.0.2:2222"},
		{"2001:db8::1", []string{"10.0.0.1:2222"}, "[2001:db8::1]:2222"},
		{"10.0.0.1", []string{"", ""}, ""},
	} {
		var servers []api.SSHServer
		for _, a := range c.addresses {
			servers = append(servers, api.SSHServer{Address: a})
		}
		if got := sshAddress(servers, c.host); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestSSHRemotesNameTheirApp(t *testing.T) {
	target := &command.Target{Server: "https://paas.example.com:7443"}
	for remote, want := range map[string]cluster.AppName{
		SSHURL("paas.example.com:2222", "blog"):      "blog",
		SSHURL("other.example.com:2222", "blog"):     "",
		"ssh://git@paas.example.com/git/blog.git":    "",
		"ssh://git@paas.example.com:2222/a/blog.git": "",
	} {
		if got := target.RemoteApp(remote); got != want {
			t.Errorf("%s is the app %q, want %q", remote, got, want)
		}
	}
}
