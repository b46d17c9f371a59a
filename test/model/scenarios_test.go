//go:build slow

package model

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// TestModelScenarios runs fixed sequences, in which only the steps with "!" are refused or fail. Every operation succeeds in
// one of them, so that none can become a step that is always refused.
func TestModelScenarios(t *testing.T) {
	unused := modelOperations()
	run := func(size modelCluster, scenarios map[string]string) {
		for name, text := range scenarios {
			steps, lines := parseSteps(strings.ReplaceAll(text, "!", "")), strings.Split(text, ";")
			for i, s := range steps {
				if !strings.HasSuffix(lines[i], "!") {
					delete(unused, s.operation)
				}
			}
			t.Run(name, func(t *testing.T) {
				story, err := runModel(t, size, steps)
				for i, r := range story {
					if (r.refusal != nil) != strings.HasSuffix(lines[i], "!") {
						err = errors.Join(err, fmt.Errorf("step %d, %s, has the wrong result", i, r.step))
					}
				}
				if err != nil {
					t.Errorf("%v\nafter:%s", err, story)
				}
			})
		}
	}
	for _, scenarios := range []map[string]string{appScenarios(), dataScenarios(), projectScenarios()} {
		run(modelCluster{servers: 1, memoryBytes: roomyNode}, scenarios)
	}
	run(modelCluster{servers: 3}, clusterScenarios())
	for name := range unused {
		t.Errorf("no scenario has the operation %q", name)
	}
}

func appScenarios() map[string]string {
	return map[string]string{
		"manual settings survive": `
			set a job @blog 1; resize; set a check; roll back; remove a job; roll back @ 2; set a variable; promote;
			review @ 1; rename; deploy with assets; cut requests; end reviews; unset a variable; destroy and recreate`,
		"limits survive, and a cancelled task changes nothing": `
			limit CPU and swap @blog 1; use memory; cancel a task; deploy with assets; roll back; cancel a task @ 11;
			limit CPU and swap @ 3; roll back;
			limit CPU and swap @shop/web 2; apply`,
		"a limit alone is reserved in full, also in a release that had no reservation": `
			limit CPU and swap @staging 9; resize @ 3; roll back @ 1`,
		"a hang changes nothing, bots stay blocked, and alerts reach their channels": `
			set channels @blog; block a bot @ 1; hang; use memory @ 1; rename; hang; deploy with assets; hang @ 1; roll back;
			review @ 1; set a check; hang; block a bot;
			block a bot @shop/web 1; hang; apply; clone; await an alert`,
		"previews tell whether there is downtime": `
			cut requests; detach the volume; restart; set a variable; set a variable; set a variable @ 1; roll back; deploy;
			link; promote; deploy in a task; retry with a variable; roll back @ 1`,
		"a rollback can skip the release command": `
			apply @shop/web release; set a variable; roll back @ 24`,
		"paths and ports follow their apps": `
			staging's owner: add a path @shop/web!; add a path; add a path @shop/store!; open a port @blog;
			open a port @ 1; rename; close a port; apply @shop/web 1; roll back; remove a path @ 1; destroy and recreate`,
		"rules survive, and cover review apps": `
			viewer: set a limit @blog 1!; set a limit @ 1; set a limit @ 2; set a limit @ 3; set a limit @ 5;
			set a limit @ 9; set sign-in @ 2; set an allowlist @ 1; review; set a password @ 1; deploy @ 2; roll back;
			promote; rename; change the leader; set a limit; destroy and recreate`,
		"build and cluster settings survive": `
			viewer: set build settings @blog 1!; developer: change a setting!; set build settings @ 1; deploy with assets;
			deploy with a build command; roll back; review; set the backup time; change a setting; change a setting @ 3;
			developer: change a catalog!; change a catalog; change the leader; change a catalog; change a catalog @ 1;
			set build settings; deploy with assets @ 3`,
		"an update outlasts its file, a rename and a restore": `
			set an update policy @shop/web 3!; open a window; viewer: check the image!; apply; open a window @ 1; rename;
			open a window @ 2; restore a volume in place; open a window @ 3; check the image; set an update policy;
			apply; roll back`,
		"a user can start an update at any time": `
			update now @shop/web; update now @ 1; apply; update now @blog 2; update now; roll back`,
		"an update does not leave the volume of a single app behind": `
			open a window @blog 3; open a window`,
		"an update does not delete the files of a service without its volume": `
			open a window @shop/web; detach the volume; open a window`,
		"an app keeps its detection and its database variables": `
			choose a detection @staging; deploy Laravel; set database variables @ 2; roll back @ 1; rename; rotate;
			agent: set database variables @ 3!; rehearse; review; restore a database and link it; change the leader; deploy;
			choose a detection @ 2; roll back; unlink`,
		"a role ends with its app": `
			restore a volume and attach it; blog's developer: attach an old volume; staging's owner: deploy!;
			look around; destroy and recreate; blog's developer: deploy!; grant roles;
			blog's developer: attach an old volume!; developer: attach an old volume; claim a project;
			claim a project @ 1; issue credentials; remove a user; look around @ 4`,
	}
}

func dataScenarios() map[string]string {
	return map[string]string{
		"files are kept across deployments and rollbacks": `
			keep a file @blog; deploy; keep a file; roll back; restart`,
		"a volume keeps its data on another disk": `
			move to another disk @blog 6; deploy; roll back; move to another disk; deploy @shop/web; move to another disk; roll back; apply;
			use an offer @ 1; team: use an offer @ 1!; use an offer @blog 2; review @ 1; use an offer @ 1`,
		"all variables stay on one database": `
			link @staging 4; copy the URL; refer to the database @ 1; deploy; set a variable; roll back only the code @ 1;
			restore a database and link it; roll back @ 1; rotate; run locally; roll back;
			link and crash; upgrade a database; copy the URL; rename a database; roll back; unlink; roll back @ 1`,
		"the parts of a login stay together": `
			apply @site/web login-parts; rotate; roll back; restore a database and link it; roll back; apply and confirm;
			clone @ 1; rotate @site-qa/web`,
		"a rollback does not undo an unlink in a project": `
			apply @shop/web 1; unlink; roll back; apply`,
		"no variable returns to a database that only a leftover variable uses": `
			apply @shop/web login-parts; refer to the database; apply and confirm @ no-database; link; roll back @ 1`,
		"a variable that a rollback keeps still comes from the file": `
			apply and confirm @site/web no-database; roll back and confirm; agent: roll back; roll back only the code @ 1`,
		"an apply does not undo a restore": `
			restore a volume and attach it @shop/web; apply!; apply and confirm @ other-volume; roll back!;
			roll back and confirm; destroy a volume`,
		"restores and imports keep links and schedules": `
			restore a volume in place @shop/web; restore a database in place; apply @ 1; roll back; reset a database;
			restore a database in place @ 1; retry a restore in place; viewer: import a volume!; import a volume @ 1;
			download a volume; schedule backups`,
		"a restore starts only what it has stopped": `
			stop during a restore @blog; stop during a restore @ 1; cancel a restore; cancel a restore @ 2; cancel a restore @ 11;
			stop a database during a restore @staging; stop a database during a restore @ 1; deploy`,
		"a stale confirmation changes nothing": `
			restore a volume and attach it @shop/web; confirm a stale plan; apply and confirm @ other-volume;
			confirm a stale rollback; roll back and confirm`,
		"a recovery brings everything back": `
			add a bucket @site/web; set channels; restore a database in place @ 1; import a volume; cut requests; use memory;
			developer: set a floating address!; set a floating address @ 2; test a restore; lose everything; restore a volume in place; replace the bucket; let days pass @ 2;
			lose everything; apply @ 1; roll back`,
		"a rehearsal changes nothing": `
			viewer: rehearse @staging!; rehearse @ 1; rename a database; rename; restore a database in place; rehearse;
			rotate; rehearse in a task`,
		"a rollback with data follows a failed migration service": `
			apply and confirm @shop/web release migrate; promote a project @ 68 failing!; roll back a migration @ 46`,
		"a rollback with data keeps links and settings": `
			set a job @staging; roll back a migration @ 3; rotate; rename; restore a database in place;
			roll back with data @ 7; roll back @ 1; roll back a migration @shop/web`,
	}
}

func projectScenarios() map[string]string {
	return map[string]string{
		"only its setup job opens a service": `
			apply with a setup job @shop/web failing!; set a variable; roll back; rename; change the leader;
			clone @ failing!; apply with a setup job @ 1; apply with a setup job @ 3 failing!; apply with a seed`,
		"a file changes only the rules of a file": `
			set a limit @shop/web 5; set a limit @ 1; set an allowlist @ 1; apply @ limits allow; set a variable; clone;
			roll back @ 1; set sign-in @ 1; push a commit @ except; review a project @ 1`,
		"added services outlast an apply, and are cloned": `
			add a worker @shop/web; add a database; add a database @ 1; viewer: add a database!; team: add a database @ 1!; share a variable; clone;
			promote a project; roll back; recreate the project; protect or unprotect; developer: add a database @ 1!;
			operator: add a database @ 1`,
		"a clone shares nothing": `
			apply and confirm @shop/web secret-file outside-link; share a variable; set a variable; copy the URL;
			adopt or release an app; clone @ 1; write data @shop-qa/web; apply!; apply @ outside-link; share a variable;
			promote a project @shop/web 4; roll back; look around @ 2; recreate the project @shop-qa/web`,
		"a commit takes no risk by itself": `
			push a commit @site/web allow shared; push a commit @ allow!; push a commit @ no-database!;
			change the leader; push a broken commit; push a commit @ 1; roll back; share a variable;
			look around @site/store 2; push a commit @site/web 3; approve the commit`,
		"a shared variable undoes no rollback": `
			push a commit @site/web shared assets; push a commit @ 1 variable; roll back;
			share a variable; approve the commit`,
		"a promotion repeats a migration, and keeps an update": `
			apply @shop/web migrate; clone; open a window @shop/store; promote a project @shop/web 1 failing!;
			promote a project @ 1`,
		"an agent opens and removes nothing": `
			apply @shop/web private; agent: roll back!; agent: apply @ private!; agent: prune!; set a variable;
			agent: roll back; agent: apply @ 1; reading agent: restart!`,
		"protection covers data": `
			protect or unprotect @shop/web; team: deploy; team: restore a database in place!; team: schedule backups!;
			team: set a job!; team: review @ 1!; operator: restore a volume in place; destroy a volume!; prune!;
			team: rename a project!; operator: rename a project; look around @ 7`,
		"a plan shows that a volume returns to an older image": `
			open a window @shop/web 91; detach the volume; roll back @ 82; agent: apply and confirm`,
		"a held commit leaves a service without an old value alone": `
			apply and confirm @shop/web 0 shared release; push a commit @ 0; roll back only the code @ 15;
			share a variable @ 4; apply @ 119; approve the commit @ 101!`,
		"the upgrade of a leftover database still names the current one": `
			apply and confirm @site/web 0 no-database outside-link release; push a commit @ 0; look around @site-qa/web 44;
			reading agent: check the image @staging 22!; upgrade a database @site/web 37; apply @site/store 64 variable failing!;
			upgrade a database @ 92`,
		"the settings of a database survive": `
			tune a database @staging 0; tune a database @ 1; reserve CPU for a database; rename a database;
			resize a database; reserve CPU for a database @ 3;
			restore a database in place; upgrade a database; restore a database and link it; viewer: tune a database!;
			protect or unprotect @site/web; developer: tune a database!; operator: tune a database`,
		"a refused upgrade creates no database": `
			protect or unprotect @site/web; developer: upgrade a database!; operator: upgrade a database`,
		"a commit with an earlier tag is held before its migration": `
			push a commit @shop/web 1 migrate; push a commit @ 3; push a commit @ 1!; approve the commit`,
		"a commit whose image turns out to be rolled back is held before its migration": `
			push a commit @shop/web 1 migrate; push a commit @ shared; roll back @shop/store; deploy;
			push a commit @ 3!; approve the commit`,
		"a commit does not leave only the direct URL": `
			push a commit @site/web; copy the URL; push a commit @ no-database!; approve the commit; link`,
		"a clone that is continued keeps the link that was added meanwhile": `
			apply and confirm @site/web 0 no-database migrate; clone @site-qa/web 12 failing!; refer to the database @ 47; clone @ 71`,
		"a clone has the variable that has outlived a link": `
			copy the URL @site/web; unlink; add a database; clone`,
		"secrets outlast a service, but not a project": `
			share a variable @shop/web; prune; change the leader @shop/store; apply @shop/web; recreate the project @ 1;
			team: deploy!`,
	}
}

// clusterScenarios run on 3 servers with little memory.
func clusterScenarios() map[string]string {
	return map[string]string{
		"a build continues under the next leader": `
			label a build node @blog 3; set channels @ 3; cut requests @ 1; use memory; deploy across leaders; rename;
			deploy with assets; review @ 1; label a build node @ 4;
			deploy across leaders @shop/web; roll back @blog; label a build node @ 8; deploy across leaders;
			deploy in a task; change the leader; change the leader @ 1`,
		"a database keeps its data and its apps after a failover": `
			fail over @blog; restore a database in place; fail over @ 7; rename a database; fail over @ 2;
			fail over @staging 5; restore a database and link it; fail over @ 4; upgrade a database;
			fail over @shop/web 3; apply; clone`,
		"volumes move together": `
			move two volumes @blog; deploy; roll back; deploy @shop/web; move two volumes @ 7; roll back; apply`,
		"a build node takes no volume": `
			label a build node @blog 5; move two volumes; move two volumes; move two volumes`,
		"services and clones fit on small nodes": `
			restart @blog; restart @staging; apply with a seed @shop/web; review @blog; clone @shop/web 1;
			restore a volume and attach it; apply with a seed`,
	}
}
