package service

import (
	"context"
	"encoding/json"
	"time"

	"paas/cluster"
)

// RestoredFile is the file in a data directory that names the bucket from which it was restored.
const RestoredFile = "restored-from"

// Restore names a backup in a bucket. Its secrets are never written to the settings of the service.
type Restore struct {
	URL        string           `json:"url"`
	KeyID      string           `json:"key_id"`
	Region     string           `json:"region,omitempty"`
	CA         string           `json:"ca,omitempty"` // PEM
	Secret     cluster.Redacted `json:"secret"`
	Passphrase cluster.Redacted `json:"passphrase"`
	// Backup is the ID of a backup; "" is the latest.
	Backup string `json:"backup,omitempty"`
	// Wait is the time that nodes with volumes get to return.
	Wait time.Duration `json:"wait"`
	// Test restores a cluster that writes nothing to the bucket, and starts no background work.
	Test bool `json:"-"`
}

// Mark returns the content of RestoredFile. A test and a real restore do not count as repetitions of each other.
func (r Restore) Mark() string {
	if r.Test {
		return r.URL + " --test"
	}
	return r.URL
}

// restoreJSON is the form in which a Restore reaches a host. A test has its URL in another field, so that a version which does
// not know tests refuses it, and does not start a second production cluster.
type restoreJSON struct {
	plainRestore
	TestURL string `json:"test_url,omitempty"`
}

type plainRestore Restore

func (r Restore) MarshalJSON() ([]byte, error) {
	out := restoreJSON{plainRestore: plainRestore(r)}
	if r.Test {
		out.URL, out.TestURL = "", r.URL
	}
	return json.Marshal(out)
}

func (r *Restore) UnmarshalJSON(data []byte) error {
	var in restoreJSON
	err := json.Unmarshal(data, &in)
	*r = Restore(in.plainRestore)
	if in.TestURL != "" {
		r.URL, r.Test = in.TestURL, true
	}
	return err
}

// checkRestore refuses to restore over a node, unless that came from the same bucket: the command is being repeated.
func (in *installation) checkRestore() error {
	from := in.request.Restore
	if from == nil || in.node == nil {
		return nil
	}
	was, err := in.read(in.old.dataDir() + "/" + RestoredFile)
	if err != nil {
		return err
	}
	if was != from.Mark() {
		return cluster.Conflict("joined", "this host is already a paas %s", in.node.Role).
			Because("--restore needs an empty data directory").
			WithHint("use a new host, or stop paas and move " + in.old.dataDir() + " aside")
	}
	in.Warnf("%s was restored from this bucket before, and is kept; to restore again, stop paas and move it aside", in.old.dataDir())
	return nil
}

// restoreSteps fill the data directory. A failed restore leaves it empty, and a complete one is kept for the next run.
func (in *installation) restoreSteps() []step {
	from := in.request.Restore
	if from == nil || in.node != nil {
		return nil
	}
	return []step{{text: "restore the cluster from " + from.URL, do: func(ctx context.Context) error {
		if in.unit != "" { // systemd keeps restarting a server that has lost its state
			if err := in.command(systemctl("stop", "paas"))(ctx); err != nil {
				return err
			}
		}
		return in.Restore(ctx, in.path(in.next.dataDir()), from)
	}}}
}
