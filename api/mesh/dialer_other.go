//go:build !linux

package mesh

import "time"

func setUserTimeout(uintptr, time.Duration) {}
