package ipv6

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"paas/internal/atomicfile"
)

// Forwarding is the kernel's setting that routes IPv6 between all interfaces. The clusters of a host share it, so change it
// only within Locked.
type Forwarding struct {
	dir string
	// mark exists if paas has turned forwarding on, and has the earlier settings. Both last until the host reboots.
	mark string
}

// HostForwarding returns the Forwarding of this host.
func HostForwarding() Forwarding { return Forwarding{settings, "/run/paas-ipv6-forwarding"} }

type interfaceSettings struct{ AcceptRA, Forwarding string }

// Locked calls change while no other goroutine or process does.
func (f Forwarding) Locked(change func() error) error {
	lock, err := os.OpenFile(f.mark+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return err
	}
	return change()
}

// Owned reports whether paas has turned forwarding on.
func (f Forwarding) Owned() bool {
	_, err := os.Stat(f.mark)
	return err == nil
}

// Enable turns forwarding on after filter has succeeded. It does nothing on a host that is a router anyway.
func (f Forwarding) Enable(filter func() error) error {
	if !f.Owned() && get(f.dir+"all/forwarding") == "1" {
		return nil
	}
	if err := filter(); err != nil {
		return err
	}
	if err := f.saveSettings(); err != nil {
		return err
	}
	if err := f.KeepAdvertisements(); err != nil {
		return err
	}
	return set(f.dir+"all/forwarding", "1")
}

func (f Forwarding) saveSettings() error {
	if f.Owned() {
		return nil
	}
	all, err := os.ReadDir(f.dir)
	if err != nil {
		return err
	}
	saved := map[string]interfaceSettings{}
	for _, e := range all {
		saved[e.Name()] = interfaceSettings{get(f.dir + e.Name() + "/accept_ra"), get(f.dir + e.Name() + "/forwarding")}
	}
	data, _ := json.Marshal(saved) // strings always encode
	return atomicfile.Write(f.mark, data, 0o600)
}

// KeepAdvertisements tells the interfaces that would accept router advertisements without forwarding to keep doing so.
// Otherwise they lose their default routes. Call it regularly, because ifup and sysctl --system undo it.
func (f Forwarding) KeepAdvertisements() error {
	return f.replace("accept_ra", "1", "2", func(was interfaceSettings) bool { return was.Forwarding != "1" })
}

// Restore undoes Enable.
func (f Forwarding) Restore() error {
	if !f.Owned() {
		return nil
	}
	if err := set(f.dir+"all/forwarding", "0"); err != nil {
		return err
	}
	// In this order, because turning forwarding on for one interface deletes the routes of all whose accept_ra is 1.
	if err := errors.Join(f.replace("forwarding", "0", "1", func(was interfaceSettings) bool { return was.Forwarding == "1" }),
		f.replace("accept_ra", "2", "1", func(was interfaceSettings) bool { return was.AcceptRA != "2" })); err != nil {
		return err
	}
	return os.Remove(f.mark)
}

// replace changes a setting on the interfaces whose earlier settings match. For a newer interface, those are the defaults.
func (f Forwarding) replace(setting, from, to string, matches func(was interfaceSettings) bool) error {
	var saved map[string]interfaceSettings
	_ = json.Unmarshal([]byte(get(f.mark)), &saved) // the zero value acts like the kernel's defaults
	all, failed := os.ReadDir(f.dir)
	for _, e := range all {
		if file := f.dir + e.Name() + "/" + setting; get(file) == from && matches(cmp.Or(saved[e.Name()], saved["default"])) {
			if err := set(file, to); !errors.Is(err, fs.ErrNotExist) { // interfaces come and go
				failed = errors.Join(failed, err)
			}
		}
	}
	return failed
}
