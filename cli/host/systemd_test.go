package host

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"

	"golang.org/x/sys/unix"
)

// The test acts as systemd: it receives the listener of one process and passes it to the next.
func TestAPortStaysOpenBetweenTwoProcesses(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "notify")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path})
	must(err)
	defer systemd.Close()
	first, err := inheritPorts(func(name string) string { return map[string]string{"NOTIFY_SOCKET": path}[name] }).listen("tcp", "127.0.0.1:0")
	must(err)
	address := first.Addr().String()
	must(first.Close())

	text, rights := make([]byte, 200), make([]byte, unix.CmsgSpace(4))
	n, m, _, _, err := systemd.ReadMsgUnix(text, rights)
	must(err)
	messages, err := unix.ParseSocketControlMessage(rights[:m])
	if err != nil || len(messages) != 1 || string(text[:n]) != "FDSTORE=1\nFDNAME="+portName("127.0.0.1:0") {
		t.Fatalf("systemd got %q with %v: %v", text[:n], messages, err)
	}
	files, err := unix.ParseUnixRights(&messages[0])
	must(err)
	visitor, err := net.Dial("tcp", address)
	must(err)
	defer visitor.Close()

	kept := &portStore{open: map[string]*net.TCPListener{},
		inherited: map[string]*os.File{address: os.NewFile(uintptr(files[0]), "port")}}
	must(kept.free("https", address))
	next, err := kept.listen("tcp", address)
	must(err)
	defer next.Close()
	waited, err := next.Accept()
	must(err)
	must(waited.Close())
}

func TestAPortStaysOpenForTheBinaryOfAnUpgrade(t *testing.T) {
	address := heldport.Address(t)
	old := inheritPorts(func(string) string { return "" })
	l, err := old.listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	old.hold()
	_ = l.Close()
	defer old.held[address].Close()
	visitor := fixture.Dial(t, address)
	defer visitor.Close()
	name, value, _ := strings.Cut(old.passOn(), "=")
	fd, ok := inheritedFiles(func(key string) string { return map[string]string{name: value}[key] })[portName(address)]
	if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); !ok || err != nil || flags&unix.FD_CLOEXEC != 0 {
		t.Errorf("%s=%s: flags %d, %v", name, value, flags, err)
	}
	if files := inheritedFiles(func(key string) string { return map[string]string{name: "1" + value}[key] }); len(files) > 0 {
		t.Errorf("a child process takes %v", files)
	}
}
