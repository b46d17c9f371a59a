package scheduler

import (
	"fmt"
	"math"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// significance is the significance level: the highest probability of calling one of two equally good releases
	// worse. It is low because a canary is tested hundreds of times, and each test can be wrong.
	significance = 1e-5
	// minErrorIncrease and minErrorRatio are the minimum absolute and relative increase of the error rate. With
	// millions of requests a smaller increase would be significant, but no reason for a rollback.
	minErrorIncrease, minErrorRatio = 0.001, 1.1
	// minLatencySamples is the minimum number of responses for a meaningful p95.
	minLatencySamples = 50
	// minLatencyIncrease is the smallest difference in p95 that users or clients notice.
	minLatencyIncrease = 10 * time.Millisecond
)

// regression compares a new release with the serving release over the same period, and returns why it is worse. The
// results are "" if it is not, or if the difference is not significant yet.
func regression(fresh, old *cluster.ResponseStats, serves cluster.ReleaseVersion) (code, why string) {
	a, b := share(fresh.Failed, fresh.Requests), share(old.Failed, old.Requests)
	if a >= b*minErrorRatio+minErrorIncrease &&
		fisherTest(fresh.Failed, fresh.Requests, old.Failed, old.Requests) < significance {
		return cluster.CodeCanaryErrors, fmt.Sprintf("%s of %s failed, compared with %s for %s", percent(a), format.Count(fresh.Requests, "request"),
			percent(b), serves)
	}
	usual := old.Latencies.Quantile(0.95)
	// Latencies are bucketed: two buckets higher is at least 1.4 times as slow.
	limit := max(cluster.LatencyBucket(usual)+1, cluster.LatencyBucket(usual+minLatencyIncrease))
	slow, all := countSlower(&fresh.Latencies, limit)
	slowBefore, allBefore := countSlower(&old.Latencies, limit)
	if all >= minLatencySamples && allBefore >= minLatencySamples && share(slow, all) > 0.05 &&
		fisherTest(slow, all, slowBefore, allBefore) < significance {
		return cluster.CodeCanarySlow, fmt.Sprintf("p95 was %s over %s, compared with %s for %s",
			format.Latency(fresh.Latencies.Quantile(0.95)), format.Count(all, "request"), format.Latency(usual), serves)
	}
	return "", ""
}

// SummarizeComparison summarizes the results of a release that is not worse.
func SummarizeComparison(fresh, old *cluster.ResponseStats, serves cluster.ReleaseVersion) string {
	switch {
	case fresh.Requests+old.Requests == 0:
		return "no requests to evaluate it by"
	case fresh.Requests == 0:
		return fmt.Sprintf("it received none of %s, too few to evaluate it", format.Count(old.Requests, "request"))
	}
	text := fmt.Sprintf("%s of %s failed, compared with %s for %s", percent(share(fresh.Failed, fresh.Requests)),
		format.Count(fresh.Requests, "request"), percent(share(old.Failed, old.Requests)), serves)
	if a, b := fresh.Latencies.Quantile(0.95), old.Latencies.Quantile(0.95); a > 0 && b > 0 {
		text += fmt.Sprintf("; p95 %s, compared with %s for %s", format.Latency(a), format.Latency(b), serves)
	}
	return text
}

// fisherTest returns the probability that at least bad of the new release's requests are bad, if bad requests are
// distributed randomly over both releases. This is Fisher's exact test, one-sided.
func fisherTest(bad, all, badBefore, allBefore uint64) float64 {
	n, sum, total := float64(all), float64(bad+badBefore), float64(all+allBefore)
	choose := func(n, k float64) float64 { // the logarithm of the binomial coefficient
		a, _ := math.Lgamma(n + 1)
		b, _ := math.Lgamma(k + 1)
		c, _ := math.Lgamma(n - k + 1)
		return a - b - c
	}
	whole, likely := choose(total, n), 0.0
	for k := max(float64(bad), n+sum-total); k <= min(n, sum); k++ {
		one := math.Exp(choose(sum, k) + choose(total-sum, n-k) - whole)
		likely += one
		if likely >= significance || k > n*sum/total && one < likely*1e-9 {
			break // the result is clear, or the remaining terms are negligible
		}
	}
	return likely
}

// countSlower counts the responses in the buckets above limit, and all responses.
func countSlower(l *cluster.Latencies, limit int) (slow, all uint64) {
	for i, n := range l {
		all += n
		if i > limit {
			slow += n
		}
	}
	return slow, all
}

func share(part, all uint64) float64 { return float64(part) / float64(max(1, all)) }

// percent formats a fraction as in "5 %" or "0.12 %".
func percent(share float64) string { return formatValue(100*share) + "%" }
