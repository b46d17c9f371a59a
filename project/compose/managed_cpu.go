package compose

import (
	"cmp"
	"math"

	"paas/cluster"
)

// cpuReservationPath leads from a service to its CPU reservation.
var cpuReservationPath = []string{"deploy", "resources", "reservations", "cpus"}

// databaseCPU returns api.ServiceDatabase.CPUMilli.
func (s *service) databaseCPU() int64 {
	if cores, set := s.ext.settings["cpu"]; set {
		return s.manifest("x-paas", cluster.ProcessWeb, map[string]any{"cpu": cores}).Processes[cluster.ProcessWeb].CPUMilli
	}
	if found, _ := s.reservesDatabaseCPU(); !found {
		return 0
	}
	return cmp.Or(int64(math.Round(float64(s.Deploy.Resources.Reservations.NanoCPUs)*1000)), cluster.Off)
}

// reservesDatabaseCPU reports whether the key deploy has a CPU reservation that applies to a managed database, and whether
// it has nothing else.
func (s *service) reservesDatabaseCPU() (found, only bool) {
	if !s.follows(cluster.ComposeCPUAndSwap) {
		return false, false
	}
	value, only := any(s.keys), true
	for i, key := range cpuReservationPath {
		keys, _ := value.(map[string]any)
		if value = keys[key]; value == nil {
			return false, false
		}
		only = only && (i == 0 || len(keys) == 1)
	}
	return true, only
}
