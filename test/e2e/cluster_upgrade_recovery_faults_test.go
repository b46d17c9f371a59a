//go:build e2e && faults

package e2e

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// storeProject has a built service with a config file, and one with a volume.
const storeProject = `name: store
services:
  web:
    build: .
    ports: ["8080"]
    configs: [{source: page, target: /www/index.html}]
    deploy: {replicas: 2}
    depends_on: [files]
  files:
    build: .
    ports: ["8080"]
    volumes: [files:/www]
volumes:
  files:
configs:
  page: {content: "store one"}
`

// TestFaultClusterUpgradeThenRecovery upgrades three servers of the last release under load. They have a Compose project,
// a Postgres pair, volumes and a bucket. It then loses all hosts, and recovers from the bucket.
func TestFaultClusterUpgradeThenRecovery(t *testing.T) {
	released := releasedProgram(t, lastRelease)
	f := placeFleet(t, plan{kind: "whole", servers: 3, program: released})
	current := f.bin
	f.bin = released // the CLI stays that of the release until the hosts are lost
	f.startUpgradable()
	bucket := f.setBucket(f.startMinIOOutside(), minioSecret)
	b := newPairBed(f, "h1", "h2")
	f.loadImage("busybox")
	f.deployShop()
	probe, project := f.deployProbe("probe", 3), f.applyStoreProject()
	f.must(f.home, "services", "backup", "db")

	b.scenario(t, "upgrade", synchronous, func(t *testing.T) {
		var loads []*load
		for _, m := range f.members {
			for app, want := range map[string]string{"shop": "built", "store-web": "store one", "store-files": "uploaded"} {
				entry, url := f.through(m), "https://"+app+".localhost/"
				f.await(url+" responds through "+m.name, time.Minute, func() string { return ask(entry.client, url, want) })
				loads = append(loads, entry.load(url, want, 3))
			}
		}
		f.upgradeWithRequests("v9.0.1", "probe")
		for _, l := range loads {
			l.stop(t)
		}
		f.awaitFeatureLevel()
		b.stays()
		b.lostNothing()
	})
	b.scenario(t, "released clients", synchronous, func(t *testing.T) {
		f.checkReleasedCLI(probe, project)
		f.checkReleasedGoClient(t)
		b.lostNothing()
	})
	if t.Failed() {
		return
	}
	f.bin = current
	b.recoverAllRows(bucket)
	router := f.through(f.spare)
	for app, want := range map[string]string{"shop": "built", "store-web": "store two", "store-files": "uploaded", "probe": "version=v2"} {
		f.await(app+" serves again", 3*time.Minute, func() string { return ask(router.client, "https://"+app+".localhost/", want) })
	}
	f.must(project, "plan", "--exit-code")
}

// applyStoreProject applies storeProject, writes a file into its volume, and backs that up. It returns the directory.
func (f *fleet) applyStoreProject() string {
	dir := f.t.TempDir()
	f.write(dir, "compose.yaml", storeProject)
	f.write(dir, ".dockerignore", "compose.yaml\n")
	f.write(dir, "Dockerfile", "FROM busybox\nRUN mkdir /www\n"+
		`CMD ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /www & wait"]`+"\n")
	f.must(dir, "apply", "--yes")
	f.must(dir, "exec", "-a", "store-files", "web", "--", "sh", "-c", "echo uploaded >/www/index.html")
	f.must(dir, "volumes", "backup", "files", "--schedule", "on", "-a", "store-files")
	f.must(dir, "volumes", "backup", "files", "-a", "store-files")
	return dir
}

// checkReleasedCLI pushes a new version of the probe, changes the project, and reads what the drill has created.
func (f *fleet) checkReleasedCLI(probe, project string) {
	f.must(project, "plan", "--exit-code")
	f.write(project, "compose.yaml", strings.Replace(storeProject, "store one", "store two", 1))
	contains(f.t, "the apply", f.must(project, "apply", "--yes"), "1 to update")
	f.buildProbe(probe, "v2")
	f.commit(probe, "Second")
	contains(f.t, "the push", f.push(probe), "is live")
	for line, want := range map[string]string{
		"status": "v9.0.1", "nodes": "v9.0.1", "apps": "store-web", "ps -a probe": "healthy", "releases -a probe": "v2",
		"config -a shop": "DATABASE_URL", "volumes -a shop": "/data", "services info db": "in step", "services backup db": "db",
		"logs -a db -n 5": "postgres", "events": "feature level", "run -a shop -- cat /built": "built",
	} {
		contains(f.t, "paas "+line, f.told(strings.Fields(line)...), want)
	}
}

func (f *fleet) checkReleasedGoClient(t *testing.T) {
	source, err := filepath.Abs("testdata/releasedclient/main.go")
	if err != nil {
		t.Fatal(err)
	}
	client := buildAt(t, lastRelease, source)
	out, errs, _ := f.run(f.home, "", "env", "CLIENT_TOKEN="+f.token, client, "https://"+f.followers()[0].addr+":7443", f.authority)
	contains(t, "the client's output", out+errs, "new releases: 2\nnodes: 3\nservices of the project: 2\nvolume: data\nstandby: true\n")
}

// recoverAllRows stops the committers, and powers all hosts off once the bucket has their last commit. It recovers on the
// spare host, and requires every row that was ever acknowledged.
func (b *pairBed) recoverAllRows(bucket []string) {
	for _, app := range []string{"on-h1", "on-h2"} {
		b.must(b.home, "ps", "stop", "-a", app)
		b.exactly(app, 0, time.Minute)
	}
	acks, stopped := b.acks(nil, time.Time{}), time.Now()
	b.stateBackedUp(bucket)
	b.await("the bucket has the last commit", 2*time.Minute, func() string {
		var verified struct {
			Volumes []struct {
				App   string
				Until time.Time
			}
		}
		b.sql("db", "select pg_current_xact_id()")
		b.into(&verified, b.home, slices.Concat([]string{"backup", "verify"}, bucket)...)
		for _, v := range verified.Volumes {
			if v.App == "db" && v.Until.After(stopped) {
				return ""
			}
		}
		return "not yet"
	})
	for _, m := range b.members {
		m.powerOff()
	}
	b.spare.program = b.bin
	b.restoreOnSpare(bucket)
	b.prints("ROWS", "services", "psql", "db", "--", "-Atc", "select upper('rows') from acks limit 1")
	rows := strings.Fields(b.sql("db", "select id from acks"))
	slices.Sort(rows)
	lost := slices.DeleteFunc(slices.Clone(acks), func(c commit) bool {
		_, found := slices.BinarySearch(rows, c.row)
		return found
	})
	b.t.Logf("RESULT %d of %d acknowledged commits are lost after the recovery", len(lost), len(acks))
	if len(lost) > 0 || len(acks) == 0 {
		b.t.Error("the recovery has lost commits")
	}
}
