package host

import (
	"flag"
	"net"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

// TestHTTP3NeedsAFreeUDPPort: that the TCP port of the number is free says nothing of it.
func TestHTTP3NeedsAFreeUDPPort(t *testing.T) {
	// Other tests bind 127.0.0.1, so they leave this port free once it is closed.
	taken, err := net.ListenPacket("udp", "127.0.0.3:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	addr := taken.LocalAddr().String()
	for _, asked := range []bool{true, false} {
		set := flag.NewFlagSet("up", flag.ContinueOnError)
		set.Bool("http3", asked, "")
		in := &command.Invocation{Context: cli.NewContext(&cli.App{}, set, nil)}
		on, err := useHTTP3(in, addr)
		if on || (err != nil) != asked {
			t.Errorf("asked %t: %t, %v", asked, on, err)
		}
		if asked && !strings.Contains(err.Error(), "cannot listen for HTTP/3 on "+addr+"/udp") {
			t.Error(err)
		}
	}
	if err := taken.Close(); err != nil {
		t.Fatal(err)
	}
	set := flag.NewFlagSet("up", flag.ContinueOnError)
	set.Bool("http3", true, "")
	if on, err := useHTTP3((&command.Invocation{Context: cli.NewContext(&cli.App{}, set, nil)}), addr); !on || err != nil {
		t.Errorf("a free port: %t, %v", on, err)
	}
}
