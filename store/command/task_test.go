package command

import (
	"strings"
	"testing"

	"paas/cluster"
)

const taskToken = "aaaaaaaaaaaa"

func TestTheResultsOfAStepSurviveTheUpgrade(t *testing.T) {
	r, _ := withUsedVolume(t)
	r.forceLevel(cluster.LevelTasks)
	step := by(9)
	step.Request = "t-1"
	r.must(CreateToken{By: by(8), Token: token(taskToken, cluster.ScopeDeploy)}, StartTask{By: by(8), ID: "t", Token: taskToken},
		BeginCopy{By: step, App: "blog", Name: "copy", Node: nodeB, Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyClone, From: "data"}})
	if task := must(r.state.Task("t")); task.Details != nil || len(r.state.ResultsOf(task).Copies) != 1 {
		t.Fatalf("for older servers, the task has %+v and the results %+v", task.Details, r.state.ResultsOf(task))
	}
	d := r.state.Draft(r.state.Index())
	for found := range r.state.Nodes() {
		n := *found
		n.FeatureLevel = cluster.LevelTaskResults
		d.PutNode(n)
	}
	r.state = d.State()
	r.must(RaiseFeatureLevel{By: by(10), Level: cluster.LevelTaskResults}, EndCopy{By: by(11), ID: "c", Why: "the disk is full"})
	copies := must(r.state.Task("t")).OwnDetails().Results.Copies
	if len(copies) != 1 || !copies[0].Ended || !strings.Contains(copies[0].Failure, "the disk is full") {
		t.Errorf("the copies are %+v", copies)
	}
}

func TestOnlyARevocationTakesTheRightsOfATask(t *testing.T) {
	for name, c := range map[string]struct {
		end  Command
		kept bool
	}{
		"sign-out":   {RevokeToken{By: by(9), ID: taskToken, Logout: true}, true},
		"expiry":     {ForgetTokens{By: by(30), IDs: []cluster.TokenID{taskToken}}, true},
		"revocation": {RevokeToken{By: by(9), ID: taskToken}, false},
	} {
		r, login := withApp(t), token(taskToken, cluster.ScopeDeploy)
		r.forceLevel(cluster.LevelTaskResults)
		login.ExpiresAt = by(20).At
		r.must(CreateToken{By: by(8), Token: login}, StartTask{By: by(8), ID: "t", Token: taskToken}, c.end,
			CreateToken{By: by(40), Token: token("bbbbbbbbbbbb", cluster.ScopeRead)})
		if got := r.state.TokenOf(must(r.state.Task("t"))); (got != nil) != c.kept || got != nil && got.Hash != nil {
			t.Errorf("after a %s, the task has the token %+v", name, got)
		}
	}
}
