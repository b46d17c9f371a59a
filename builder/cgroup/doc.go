// Package cgroup limits the memory, CPU, processes and devices of all build steps on a host together. It owns the
// cgroup in which they run, and knows neither builds nor images.
//
// The engine's API has no limits for BuildKit. GroupOf finds the cgroup from the engine's info, Limit writes its limits
// before a build, Catch moves the steps into it if the engine starts them elsewhere, and WatchMemory reports whether a
// step was OOM-killed. AwaitThrashing finds the steps that are too large to make progress, but that the kernel does not kill.
package cgroup
