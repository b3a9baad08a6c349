package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestPutSettings(t *testing.T) {
	l := newLedger(t)
	if s := l.fsm.View().Settings(); s == nil || s.Version != 0 || s.SCIMRateLimit() != directory.DefaultRequestRate {
		t.Fatalf("settings of a new ledger: %+v", s)
	}
	fields := command.SettingsFields{
		Plans: []directory.Plan{{Name: "basic", SignIn: true}}, DefaultPlan: "basic", NewSCIM: directory.SCIMActive,
		RequestRate: 7,
	}
	if r := l.mustApply("", &command.PutSettings{}); r.Changed || r.Version != 0 {
		t.Errorf("storing unchanged settings: %+v", r)
	}
	l.mustReject("", &command.PutSettings{ExpectVersion: 1, SettingsFields: fields}, directory.KindStale)
	first := l.mustApply("", &command.PutSettings{SettingsFields: fields})
	before := l.fsm.View()
	if s := before.Settings(); s.Version != first.Seq || s.Modified != l.now || s.SCIMRateLimit() != 7 ||
		!s.EffectivePlan("").SignIn ||
		s.EffectivePlan("").SCIM {
		t.Errorf("settings %+v", s)
	}
	if r := l.mustApply("", &command.PutSettings{ExpectVersion: first.Version, SettingsFields: fields}); r.Changed ||
		r.Version != first.Version {
		t.Errorf("storing the same settings again: %+v", r)
	}
	for name, c := range map[string]struct {
		change func(*command.SettingsFields)
		want   directory.Kind
	}{
		"too many plans": {
			func(f *command.SettingsFields) { f.Plans = make([]directory.Plan, 51) }, directory.KindTooLarge,
		},
		"unknown default plan": {func(f *command.SettingsFields) { f.DefaultPlan = "other" }, directory.KindInvalid},
		"unknown state":        {func(f *command.SettingsFields) { f.NewSCIM = 4 }, directory.KindInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			bad := fields
			c.change(&bad)
			l.mustReject("", &command.PutSettings{SettingsFields: bad}, c.want)
		})
	}
	l.TB = t
	l.mustApply("", &command.PutSettings{ExpectVersion: first.Version})
	if s := l.fsm.View().Settings(); len(s.Plans) != 0 || s.SCIMRateLimit() != directory.DefaultRequestRate ||
		before.Settings().SCIMRateLimit() != 7 {
		t.Errorf("settings %+v, in the earlier view %+v", s, before.Settings())
	}
	l.fsm = cloneViaSnapshot(t, l.fsm)
	if l.fsm.View().Settings().Version == 0 {
		t.Error("a restore lost the settings")
	}
}

// If two callers create the same record without an expected version, the second write is rejected. That caller must
// read the record and try again. Before v0.5, both writes succeed.
func TestPut_rejectsSecondWriteWithoutVersion(t *testing.T) {
	for level, later := range map[uint64]directory.Kind{levels.V0_2: 0, levels.V0_5: directory.KindStale} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		for organization, pair := range map[directory.OrganizationID][2]command.Payload{
			"":     {&command.PutSettings{SettingsFields: command.SettingsFields{RequestRate: 7}}, &command.PutSettings{}},
			"acme": {newPutEmployeeSchemaCommand("{}"), newPutEmployeeSchemaCommand(`{"a":1}`)},
		} {
			l.mustApply(organization, pair[0])
			if later == 0 {
				l.mustApply(organization, pair[1])
			} else {
				l.mustReject(organization, pair[1], later)
			}
		}
	}
}

// The ledger enforces the order of the steps for activating SCIM. The services decide who may take each step.
func TestUpdateOrganization_enforcesProvisioningOrder(t *testing.T) {
	l := newLedger(t).withAcme(0)
	put := func(state directory.ProvisioningState) *command.UpdateOrganization {
		return &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", SCIM: state}}
	}
	l.mustApply("acme", put(directory.SCIMRequested))
	l.mustApply("acme", put(directory.SCIMApproved))
	l.mustReject("acme", put(directory.SCIMRequested), directory.KindConflict)
	l.mustApply("acme", put(directory.SCIMActive))
	l.mustReject("acme", put(directory.SCIMApproved), directory.KindConflict)
	l.mustReject("acme", put(9), directory.KindInvalid)
	if r := l.mustApply("acme", put(directory.SCIMActive)); r.Changed {
		t.Error("setting the same state reported a change")
	}
	full := command.OrganizationFields{
		Slug: "acme", SCIM: directory.SCIMActive, SCIMPaused: true, Principal: "Okta", DeletePolicy: directory.PolicyDeactivate,
		SingleToken: true, Plan: "basic",
	}
	for name, change := range map[string]func(*command.OrganizationFields){
		"paused":        func(f *command.OrganizationFields) { f.SCIMPaused = false },
		"principal":     func(f *command.OrganizationFields) { f.Principal = "" },
		"delete policy": func(f *command.OrganizationFields) { f.DeletePolicy = directory.PolicyDelete },
		"single token":  func(f *command.OrganizationFields) { f.SingleToken = false },
		"plan":          func(f *command.OrganizationFields) { f.Plan = "" },
	} {
		l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: full})
		next := full
		change(&next)
		if r := l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: next}); !r.Changed {
			t.Errorf("%s: no change", name)
		}
	}
	bad := full
	bad.DeletePolicy = 2
	l.mustReject("acme", &command.UpdateOrganization{OrganizationFields: bad}, directory.KindInvalid)
	bad.Slug = "new"
	l.mustReject("new", &command.CreateOrganization{OrganizationFields: bad}, directory.KindInvalid)
	l.mustApply("acme", put(directory.SCIMOff))
}
