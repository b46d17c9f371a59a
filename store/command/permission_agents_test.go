package command

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// agentOf is a Caller whose role allows everything, so that only its restriction refuses.
type agentOf struct{ holder }

func (agentOf) Restriction() cluster.Restriction { return cluster.RestrictionAgent }

func refusedToAgent(s *cluster.State, c Command) bool {
	v := reflect.New(reflect.TypeOf(c)).Elem()
	v.Set(reflect.ValueOf(c))
	v.FieldByName("By").Set(reflect.ValueOf(By{At: epoch, Caller: agentOf{holder{cluster.Rights{Role: cluster.RoleOwner}}}}))
	e, ok := errors.AsType[*cluster.Error](Authorize(s, v.Interface().(Command)))
	return ok && e.Code == "agent_scope"
}

func TestCommandsAreClosedToAgentsUnlessListed(t *testing.T) {
	open := strings.Fields(`CreateApp UpdateApp Scale Restart AdjustProcess StartBuild FinishBuild ApplyPlan RevokeToken CreateService
		SetStandby CreateVolume AttachVolume AddDomain SetMaintenance SetUpdates ChangeConfig CreateRelease Rollback ArrangeService
		LinkApp JoinProject SetAutoscale StartTask`)
	for _, entry := range registry[typeUnknown+1:] {
		name := reflect.TypeOf(entry.zero).Name()
		if refused := refusedToAgent(&cluster.State{}, entry.zero); refused == slices.Contains(open, name) {
			t.Errorf("%s is refused to agents: %t", name, refused)
		}
	}
}

func TestAgentsCannotUseAllOfAnOpenCommand(t *testing.T) {
	for _, c := range []Command{UpdateProject{Name: "shop", File: &StoredFile{}, Protected: new(false)}, StartRun{App: "blog", Command: &cluster.Secret{}}} {
		if !refusedToAgent(&cluster.State{}, c) {
			t.Errorf("an agent may propose %T %+[1]v", c)
		}
	}
}

func TestAgentTokensNeedServersThatEnforceThem(t *testing.T) {
	c := CreateToken{Token: token("000000000001", cluster.ScopeDeploy)}
	c.Token.Restriction = cluster.RestrictionAgent
	if got := levelNeeded(c); got != cluster.LevelAgents || c.Token.Validate() != nil {
		t.Errorf("the token needs level %d, and is valid: %v", got, c.Token.Validate())
	}
	for name, change := range map[string]func(*cluster.Token){
		"scope admin":         func(t *cluster.Token) { t.Scope = cluster.ScopeAdmin },
		"one-time token":      func(t *cluster.Token) { t.Once = true },
		"session":             func(t *cluster.Token) { t.Session = true },
		"CI rule":             func(t *cluster.Token) { t.CI = &cluster.CIRule{} },
		"unknown restriction": func(t *cluster.Token) { t.Restriction = "robot" },
	} {
		bad := c.Token
		change(&bad)
		if cluster.KindOf(bad.Validate()) != cluster.KindInvalid {
			t.Errorf("%s: a restricted token is valid", name)
		}
	}
}
