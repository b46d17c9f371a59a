package api

import (
	"paas/cluster"
)

// Summary returns the short form of a.
func (a *AppInfo) Summary() AppSummary {
	status := a.Status()
	return AppSummary{Name: a.Name, Health: status.Health(), Healthy: a.Healthy, Current: a.Current, Service: a.Service,
		Suspended: a.Destroying || a.Maintenance != nil || status == AppIsStarting && a.Healthy == 0}
}

// AppHealth classifies apps for lists.
type AppHealth string

// The classes, the worst first.
const (
	AppFailing  AppHealth = "failing"  // its users are affected
	AppDegraded AppHealth = "degraded" // it serves, but needs attention
	AppChanging AppHealth = "changing"
	AppHealthy  AppHealth = "healthy"
	AppOff      AppHealth = "off" // nothing is meant to run
)

// AppStatus is the most important fact about an app's state.
type AppStatus uint8

// The statuses. If several apply, the first one wins.
const (
	AppIsDestroying AppStatus = iota + 1
	AppIsInMaintenance
	AppIsFailingWrites
	AppIsNotResponding
	AppIsInCanary
	AppIsRollingOut
	AppIsBuilding
	AppHasFailedBuild
	AppHasFailedRelease
	AppHasNoRelease
	AppIsStarting
	AppLacksReplicas
	AppIsAsleep
	AppIsStopped
	AppHasOnlyJobs
	AppIsScaledToZero
	AppIsHealthy
)

// Status judges an app by its state. It does not know the app's error rate.
func (a *AppInfo) Status() AppStatus {
	// All missing replicas are starting, as after a restart of their node.
	starting := a.Current != 0 && a.Deployment == nil && a.Healthy < a.Wanted && a.Healthy+a.Starting >= a.Wanted
	switch {
	case a.Destroying:
		return AppIsDestroying
	case a.Maintenance != nil:
		return AppIsInMaintenance
	case a.WriteError != "":
		return AppIsFailingWrites
	case a.Healthy == 0 && starting:
		return AppIsStarting
	case a.Current != 0 && a.Wanted > 0 && a.Healthy == 0 && !a.Asleep():
		return AppIsNotResponding
	case a.Canary != nil:
		return AppIsInCanary
	case a.Deployment != nil:
		return AppIsRollingOut
	case a.Build != nil && a.Build.State == cluster.BuildRunning:
		return AppIsBuilding
	case a.Build != nil:
		return AppHasFailedBuild
	case a.NewestFailed():
		return AppHasFailedRelease
	case a.Current == 0:
		return AppHasNoRelease
	case starting:
		return AppIsStarting
	case a.Healthy < a.Wanted:
		return AppLacksReplicas
	case a.Asleep():
		return AppIsAsleep
	case a.Wanted == 0 && len(a.Stopped) > 0:
		return AppIsStopped
	case a.Wanted == 0 && a.OnlyJobs():
		return AppHasOnlyJobs
	case a.Wanted == 0:
		return AppIsScaledToZero
	}
	return AppIsHealthy
}

// NewestFailed reports whether the newest release did not start, or did not stay up.
func (a *AppInfo) NewestFailed() bool {
	return a.Last != nil && a.Last.State == cluster.DeploymentFailed && a.Last.Release > a.Current
}

// Health returns the class of s.
func (s AppStatus) Health() AppHealth {
	switch s {
	case AppIsFailingWrites, AppIsNotResponding:
		return AppFailing
	case AppIsInMaintenance, AppHasFailedBuild, AppHasFailedRelease, AppLacksReplicas:
		return AppDegraded
	case AppIsDestroying, AppIsInCanary, AppIsRollingOut, AppIsBuilding, AppIsStarting:
		return AppChanging
	case AppIsHealthy:
		return AppHealthy
	}
	return AppOff
}
