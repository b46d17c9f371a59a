package doctor

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/routing"
	"paas/cluster"
	"paas/identity/release/version"
	"paas/internal/testutil/fixture"
)

// expect compares a finding with the state it should have and with what it should
// say and advise.
func expect(t *testing.T, name string, got display.Finding, state, says, do string) {
	t.Helper()
	if got.State != state || !strings.Contains(got.Text, says) || !strings.Contains(got.Hint, do) ||
		(state != "ok") != (got.Hint != "") {
		t.Errorf("%s: got %+v, want %s, %q, %q", name, got, state, says, do)
	}
}

func TestDoctorKnowsHowMuchMemoryIsLittle(t *testing.T) {
	const total = 8 << 30
	for _, c := range []struct {
		f               host.MemoryFacts
		state, says, do string
	}{
		{host.MemoryFacts{AvailableBytes: 2 << 30, TotalBytes: total}, "ok", "2.0 GiB of memory", ""},
		{host.MemoryFacts{AvailableBytes: 511 << 20, TotalBytes: total}, "warning",
			"511 of 8192 MiB of memory are available", "paas scale"},
		{host.MemoryFacts{AvailableBytes: 40 << 20, TotalBytes: total}, "broken", "the kernel will kill processes",
			"ps aux --sort -rss"},
	} {
		expect(t, "memory", judgeMemory(c.f), c.state, c.says, c.do)
	}
	if f := judgeMemory(host.MemoryFacts{Err: errors.New("no proc")}); f.State != "warning" ||
		!strings.Contains(f.Text, "no proc") {
		t.Errorf("got %+v", f)
	}
	root := t.TempDir()
	if f := host.ReadMemory(root); f.Err == nil {
		t.Errorf("nothing to read: %+v", f)
	}
	fixture.AddFile(t, root, "proc/meminfo", "MemTotal:        2048 kB\nMemFree:  1 kB\n")
	if f := host.ReadMemory(root); f.Err == nil {
		t.Errorf("an old kernel: %+v", f)
	}
	fixture.AddFile(t, root, "proc/meminfo", "MemTotal:        2048 kB\nMemFree:  1 kB\nMemAvailable:    1024 kB\n")
	if f := host.ReadMemory(root); f != (host.MemoryFacts{AvailableBytes: 1 << 20, TotalBytes: 2 << 20}) {
		t.Errorf("got %+v", f)
	}
}

func TestDoctorKnowsHowMuchDiskIsLittle(t *testing.T) {
	const gb = 1 << 30
	of := func(total, free int64) diskFacts {
		return diskFacts{Space: cluster.Space{Path: "/var", TotalBytes: total, FreeBytes: free}}
	}
	files := of(100*gb, 50*gb)
	files.TotalFiles, files.FreeFiles = 1000, 20
	readOnly := of(100*gb, 50*gb)
	readOnly.ReadOnly = true
	for _, c := range []struct {
		f               diskFacts
		state, says, do string
	}{
		{of(100*gb, 50*gb), "ok", "50.0 GiB of disk are free at /var", ""},
		{of(100*gb, 15*gb), "warning", "builds stop at 90%", "paas nodes disk --free"},
		{of(4*gb, gb), "warning", "75% full", "paas nodes disk --free"}, // little is left of a small disk
		{of(100*gb, 8*gb), "broken", "builds are paused", "paas nodes disk --free"},
		{of(100*gb, gb/8), "broken", "writes of state and images", "paas nodes disk --free"},
		{files, "broken", "20 of 1000 files left", "paas nodes disk --free"},
		{readOnly, "broken", "read-only", "dmesg"},
	} {
		expect(t, "disk", judgeDisk(c.f), c.state, c.says, c.do)
	}
	dir := t.TempDir()
	got := readDisks(filepath.Join(dir, "not", "yet"), dir, "")
	if len(got) != 1 || got[0].TotalBytes <= 0 || got[0].Path != dir {
		t.Errorf("got %+v", got)
	}
}

func TestDoctorFindsAClockThatIsWrongEitherWay(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		f               clockFacts
		state, says, do string
	}{
		"right": {clockFacts{Newest: now.Add(-time.Hour), Server: now.Add(-time.Second)}, "ok",
			"2026-03-01T12:00:00Z", ""},
		"not synchronised": {clockFacts{Free: true}, "warning", "no NTP", "timedatectl set-ntp true"},
		"behind the state": {clockFacts{Newest: now.Add(10 * time.Second)}, "warning",
			"10s behind the cluster's latest event", "set-ntp"},
		"far behind the state": {clockFacts{Newest: now.Add(time.Hour)}, "broken",
			"1h0m0s behind the cluster's latest event", "set-ntp"},
		"behind the server": {clockFacts{Server: now.Add(time.Minute)}, "warning", "1m0s behind the server's", "set-ntp"},
		"ahead of the server": {clockFacts{Server: now.Add(-time.Minute), Newest: now.Add(-time.Hour)}, "warning",
			"1m0s ahead of the server's", "set-ntp"},
		"far ahead": {clockFacts{Server: now.Add(-48 * time.Hour)}, "broken", "48h0m0s ahead",
			"if the server's clock is wrong"},
		"ahead, or a slow answer": {clockFacts{Server: now.Add(-8 * time.Second), Took: 3 * time.Second}, "ok", "", ""},
		"ahead of the hardware": {clockFacts{Free: true, Hardware: now.Add(-40 * time.Minute)}, "warning",
			"40m0s ahead of the hardware clock", "hwclock --systohc"},
		"behind the hardware": {clockFacts{Free: true, Hardware: now.Add(400 * 24 * time.Hour)}, "warning",
			"behind the hardware clock", "hwclock"},
		"hardware in local time": {clockFacts{Free: true, Hardware: now.Add(5*time.Hour + 30*time.Minute)}, "warning",
			"no NTP", "set-ntp"},
		"kept, bad hardware": {clockFacts{Hardware: now.Add(-40 * time.Minute)}, "ok", "", ""},
	} {
		c.f.Now = now
		expect(t, name, judgeClock(c.f), c.state, c.says, c.do)
	}
	root := t.TempDir()
	fixture.AddFile(t, root, "sys/class/rtc/rtc0/since_epoch", "1772366400\n")
	if f := readClock(root, now); !f.Hardware.Equal(now) || !f.Now.Equal(now) {
		t.Errorf("got %+v", f)
	}
}

func TestDoctorFindsCertificatesThatEnd(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	of := func(before, after time.Duration, do string) routing.CertFacts {
		return routing.CertFacts{Of: "x", NotBefore: now.Add(before), NotAfter: now.Add(after), Do: do}
	}
	for name, c := range map[string]struct {
		f               routing.CertFacts
		state, says, do string
	}{
		"node":                {of(-10*day, 20*day, renewsNode), "ok", "valid until 2026-03-21 12:00 UTC", ""},
		"node, being renewed": {of(-21*day, 9*day, renewsNode), "ok", "", ""},
		"node, not renewed": {of(-26*day, 4*day, renewsNode), "warning",
			"expires at 2026-03-05 12:00 UTC and should have been renewed", "systemctl restart paas"},
		"node, expired":     {of(-40*day, -10*day, renewsNode), "broken", "expired at 2026-02-19 12:00 UTC", "date -u"},
		"edge, not renewed": {of(-80*day, 10*day, renewsEdge), "warning", "should have been renewed", "journalctl -u paas"},
		"ACME, not renewed": {of(-80*day, 10*day, renewsACME), "warning", "should have been renewed", "ports 80 and 443"},
		"ACME, of six days": {of(-3*day, 3*day, renewsACME), "ok", "", ""},
		"none": {routing.CertFacts{Of: "x", Err: errors.New("unrecognized name"), Do: renewsACME},
			"broken", "unrecognized name", "ports 80 and 443"},
		"not yet": {of(day, 31*day, renewsNode), "broken",
			"valid from 2026-03-02 12:00 UTC, but the local time is 2026-03-01", "set-ntp"},
		"authority": {of(-3600*day, 50*day, renewsNode), "ok", "", ""},
	} {
		expect(t, name, routing.CheckCertificate(c.f, now), c.state, c.says, c.do)
	}
	both := judgeCertificates([]routing.CertFacts{of(-day, 20*day, renewsNode), of(-day, 10*day, renewsNode)}, now)
	if len(both) != 1 || !strings.Contains(both[0].Text, "2026-03-11") {
		t.Errorf("got %+v", both)
	}
}

// selfSigned is a certificate for anybody, good from one time to another.
func selfSigned(t *testing.T, from, to time.Time) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: from, NotAfter: to},
		&x509.Certificate{SerialNumber: big.NewInt(1)}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// TestDoctorSeesWhatServersShow: an expired certificate is read, and not only
// refused, and the clock of who shows it is read from the same answer.
func TestDoctorSeesWhatServersShow(t *testing.T) {
	expired := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/healthz" || r.Header.Get("Authorization") != "" {
			t.Errorf("asked for %s", r.URL)
		}
		w.Header().Set("Date", expired.Format(http.TimeFormat))
	}))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{selfSigned(t, expired.Add(-time.Hour), expired)}}
	srv.Config.ErrorLog = log.New(io.Discard, "", 0)
	srv.StartTLS()
	defer srv.Close()
	got, err := probeServer(t.Context(), srv.URL)
	if err != nil || !got.cert.NotAfter.Equal(expired) || !got.clock.Equal(expired) {
		t.Fatalf("got %+v, %v", got, err)
	}
	addr := netip.MustParseAddrPort(srv.Listener.Addr().String())
	dead := netip.MustParseAddr("127.0.0.9")
	hosts := []servedHost{{"shop.example.com", "acme", []netip.Addr{dead, addr.Addr()}},
		{"nowhere.example.com", "internal", []netip.Addr{dead}}}
	certs := probeHosts(t.Context(), hosts, int(addr.Port()))
	if len(certs) != 1 || certs[0].Of != "shop.example.com" || !certs[0].NotAfter.Equal(expired) || certs[0].Do != renewsACME {
		t.Errorf("got %+v", certs)
	}
	mute := httptest.NewServer(http.NotFoundHandler()) // no TLS at all
	defer mute.Close()
	addr = netip.MustParseAddrPort(mute.Listener.Addr().String())
	certs = probeHosts(t.Context(), []servedHost{{"shop.example.com", "internal", []netip.Addr{addr.Addr()}}}, int(addr.Port()))
	if len(certs) != 1 || certs[0].Err == nil {
		t.Errorf("got %+v", certs)
	}
}

func TestDoctorReadsTheNodesCertificate(t *testing.T) {
	dir := t.TempDir()
	if got := readNodeCertificate(dir); got != nil {
		t.Errorf("nothing there: %+v", got)
	}
	end := time.Now().Add(time.Hour).Truncate(time.Second).UTC()
	c := selfSigned(t, end.Add(-2*time.Hour), end)
	fixture.AddFile(t, dir, "node/node.pem",
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})))
	if got := readNodeCertificate(dir); len(got) != 1 || !got[0].NotAfter.Equal(end) || got[0].Do != renewsNode {
		t.Errorf("got %+v", got)
	}
	fixture.AddFile(t, dir, "node/node.pem", "zeros")
	got := readNodeCertificate(dir)
	if len(got) != 1 {
		t.Fatalf("got %+v", got)
	}
	expect(t, "damaged", routing.CheckCertificate(got[0], time.Now()), "broken", "not a valid certificate",
		"paas backup restore --help")
}

func TestDoctorLooksAtThePortsOfTheState(t *testing.T) {
	l := fixture.Listen(t)
	dir := t.TempDir()
	r := &command.UpRecord{HTTP: l.Addr().String(), HTTPS: "127.0.0.1:0", Listen: "127.0.0.1:0"}
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	got := checkPorts(dir)
	if len(got) != 1 {
		t.Fatalf("got %+v", got)
	}
	expect(t, "a server's", got[0], "warning", r.HTTP+" is in use", "paas server --http ADDRESS")
	r.Context = command.DevContext
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	expect(t, "up's", checkPorts(dir)[0], "warning", r.HTTP+" is in use by ", "paas up --http ADDRESS")
	r.PID, r.Began = os.Getpid(), command.ProcessStart(os.Getpid())
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	expect(t, "its own", checkPorts(dir)[0], "ok", "is listening on its ports", "")
}

func TestPlainBuildsAreReported(t *testing.T) {
	if all := judgeBuild(true, false); len(all) > 0 {
		t.Errorf("a good host: %+v", all)
	}
	if all := judgeBuild(false, true); len(all) != 2 || !strings.Contains(all[0].Text, "static file server") {
		t.Errorf("a plain build: %+v", all)
	}
}

func TestAnOutdatedToolchainIsAWarning(t *testing.T) {
	if found := judgeToolchain("the server", "go1.26.8"); len(found) != 1 || found[0].State != "warning" {
		t.Errorf("got %+v", found)
	}
	for _, v := range []string{version.Toolchain, ""} {
		if found := judgeToolchain("the server", v); found != nil {
			t.Errorf("%q: got %+v", v, found)
		}
	}
}
