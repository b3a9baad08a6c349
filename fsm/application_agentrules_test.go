package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestPutApplication_skipsGrantsOnlyIfNoneWouldChange(t *testing.T) {
	for name, change := range map[string]func(*directory.ApplicationFields){
		"name":          func(f *directory.ApplicationFields) { f.Name = "Renamed" },
		"agent grants":  func(f *directory.ApplicationFields) { f.AgentGrants = false },
		"assertions":    func(f *directory.ApplicationFields) { f.IdentityAssertions = true },
		"idle timeout":  func(f *directory.ApplicationFields) { f.AgentIdleSeconds = 3600 },
		"lifetime":      func(f *directory.ApplicationFields) { f.AgentIdleSeconds, f.AgentLifetimeSeconds = 0, 3600 },
		"organizations": func(f *directory.ApplicationFields) { f.Organizations = []string{"other"} },
	} {
		l := newPolicyLedger(t, levels.Max)
		l.connectAgent(5, 1)
		old, _ := l.fsm.View().Application("assistant")
		put := &command.PutApplication{ID: old.ID, ExpectVersion: old.Version, ApplicationFields: old.ApplicationFields}
		change(&put.ApplicationFields)
		l.mustApply("", put)
		next, _ := l.fsm.View().Application(old.ID)
		full := l.fsm.View().Fork()
		full.EnforceAgentRules(full.AgentGrants())
		isEnforced := slices.Equal(slices.Collect(full.AgentGrants()), slices.Collect(l.fsm.View().AgentGrants()))
		if isSkipped := old.HasSameAgentRules(next); !isEnforced || isSkipped != (name == "name") {
			t.Errorf("%s: enforced is %t, and skipped is %t", name, isEnforced, isSkipped)
		}
	}
}
