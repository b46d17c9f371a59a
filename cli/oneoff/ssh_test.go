package oneoff

import "testing"

func TestThroughSSH(t *testing.T) {
	for _, c := range []struct{ connection, user, want string }{
		{"", "maria", ""},
		{"198.51.100.9 50123 192.0.2.10 22", "root", "ssh -N -L 8080:127.0.0.1:8080 -L 8443:127.0.0.1:8443 root@192.0.2.10"},
		{"198.51.100.9 50123 192.0.2.10 2222", "", "ssh -N -p 2222 -L 8080:127.0.0.1:8080 -L 8443:127.0.0.1:8443 192.0.2.10"},
		{"2001:db8::9 50123 2001:db8::10 22", "root", "ssh -N -L 8080:127.0.0.1:8080 -L 8443:127.0.0.1:8443 root@2001:db8::10"},
		{"UNKNOWN 65535 UNKNOWN 65535", "root", ""},
	} {
		env := func(name string) string {
			return map[string]string{"SSH_CONNECTION": c.connection, "USER": c.user}[name]
		}
		if got := SSHTunnelCommand(env, 8443, 8080, 8080); got != c.want {
			t.Errorf("%q: %q, want %q", c.connection, got, c.want)
		}
	}
}
