package projects

import "paas/cluster"

// withServiceHint returns the failure of a rollout with a hint that names the keys of a Compose file.
func withServiceHint(e *cluster.Error, symptom cluster.Symptom) *cluster.Error {
	advice := symptom.ServicePortAdvice()
	if e.Code == "rollout.oom" {
		advice = "give the service a higher mem_limit"
	}
	if advice == "" {
		return e
	}
	return new(*e).WithHint(advice + ", and apply the file again")
}
