//go:build !linux

package browser

import "os/exec"

func throughLaunch(*exec.Cmd) {}

// Launch does nothing where containers run in a virtual machine.
func Launch() {}
