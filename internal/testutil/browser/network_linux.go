package browser

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

const launchFlag = "-launch-browser"

// throughLaunch lets a copy of this program start the browser, because chromedp starts it on a thread that we cannot
// prepare.
func throughLaunch(cmd *exec.Cmd) {
	cmd.Args = append([]string{os.Args[0], launchFlag, cmd.Path}, cmd.Args[1:]...)
	cmd.Path = "/proc/self/exe"
}

// Launch turns this process into the browser if Start made it for that, and returns otherwise. main or TestMain calls
// it first.
func Launch() {
	if len(os.Args) < 3 || os.Args[1] != launchFlag {
		return
	}
	runtime.LockOSThread()
	err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
	if err == nil {
		err = hideNetworkChanges()
	}
	if err == nil {
		err = unix.Exec(os.Args[2], os.Args[2:], os.Environ())
	}
	fmt.Fprintln(os.Stderr, "launch the browser:", err)
	os.Exit(1)
}

// hideNetworkChanges denies routing sockets to this thread and the programs that it starts. Through them Chromium
// notices each new container's interface, and then aborts all its requests with ERR_NETWORK_CHANGED. Only root can set
// such a filter without breaking Chromium's sandbox.
func hideNetworkChanges() error {
	const call, family, protocol = 0, 16, 32 // offsets in struct seccomp_data
	const load, equals = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: load, K: call}, {Code: equals, K: unix.SYS_SOCKET, Jf: 5},
		{Code: load, K: family}, {Code: equals, K: unix.AF_NETLINK, Jf: 3},
		{Code: load, K: protocol}, {Code: equals, K: unix.NETLINK_ROUTE, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0,
		uintptr(unsafe.Pointer(&program))); errno != 0 {
		return os.NewSyscallError("seccomp", errno)
	}
	return nil
}
