package recovery

import (
	"testing"

	"paas/cluster"
)

func TestARecoveryKnowsTheFormerBucketUnlessItReadsFromThat(t *testing.T) {
	former, current := cluster.Bucket{URL: "https://s3.example.com/former"}, cluster.Bucket{URL: "https://s3.example.com/current"}
	d := new(cluster.State).Draft(1)
	d.PutBackupSettings(&cluster.BackupSettings{Bucket: &current, Former: []cluster.FormerBucket{{Bucket: former}}})
	for bucket, want := range map[*cluster.Bucket]int{&current: 1, &former: 0} {
		if got := withBucket(d.State(), bucket, cluster.Secret{}).BackupSettings().Former; len(got) != want {
			t.Errorf("a recovery from %s knows %d former buckets, want %d", bucket.URL, len(got), want)
		}
	}
}
