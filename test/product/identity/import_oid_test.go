package identity_test

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const annsObjectID = "5f0c1a2b-0000-4000-8000-0000000000a1"

func importAnnByObjectID(tn *regiontest.Tenant) api.ImportOutcome {
	return importTable(&regiontest.AdminEnv{Env: tn.Env}, "id,email,email_verified,issuer,client_id,subject_claim,subject\n"+
		"1,ann@acme.example,true,"+tn.Provider.Issuer()+",client-acme,oid,"+strings.ToUpper(annsObjectID)).People[0]
}

func TestImportedObjectID_identifiesTheAccountAtEntraID(t *testing.T) {
	t.Parallel()
	p := regiontest.NewKnownIdPEnv(t, regiontest.EntraIssuer(regiontest.TenantA), "acme.example")
	p.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	ann := importAnnByObjectID(p.Tenant).ID
	p.AddIdPUser("sub-bob", "ann@acme.example", map[string]any{"tid": regiontest.TenantA, "oid": "5f0c1a2b-0000-4000-8000-0000000000b2"})
	b := p.NewBrowser()
	p.WantRefusal(b, p.SignInViaOrgLink(b, "ann@acme.example"), oidc.ReasonHeld)

	p.AddIdPUser("sub-ann", "ann.lee@acme.example", map[string]any{"tid": regiontest.TenantA, "oid": annsObjectID})
	for range 2 {
		b = p.NewBrowser()
		if p.SignInViaOrgLink(b, "ann.lee@acme.example"); string(p.SessionUserID(b)) != ann {
			t.Fatalf("Ann is not signed in as her user: %v", p.Logs.LastEntry("sign-in refused"))
		}
		if again := importAnnByObjectID(p.Tenant); again.ID != ann || again.Outcome != api.ImportUnchanged {
			t.Errorf("another import gives %+v", again)
		}
	}
}

func TestImportedObjectID_countsForNothingAtAnotherIssuer(t *testing.T) {
	t.Parallel()
	tn := regiontest.NewEnv(t, false).AddTenant("acme", "acme.example")
	ann := directory.ResourceID(importAnnByObjectID(tn).ID)
	o, _ := tn.Env.Ledger.FSM.View().Organization(tn.ID)
	if user, _ := o.User(ann); user.Source != directory.SourceJIT {
		t.Errorf("Ann is not restricted to single sign-on: %+v", user)
	}
	tn.AddIdPUser(annsObjectID, "bob@acme.example", map[string]any{"oid": annsObjectID})
	b := tn.Env.NewBrowser()
	tn.Env.WantRefusal(b, tn.SignInViaOrgLink(b, "bob@acme.example"), "not_provisioned")

	tn.AddIdPUser("sub-ann", "ann@acme.example", map[string]any{"oid": annsObjectID})
	b = tn.Env.NewBrowser()
	if tn.SignInViaOrgLink(b, "ann@acme.example"); tn.Env.SessionUserID(b) != ann {
		t.Errorf("Ann is not signed in as her user: %v", tn.Env.Logs.LastEntry("sign-in refused"))
	}
}
