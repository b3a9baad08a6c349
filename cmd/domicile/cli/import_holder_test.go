package cli

import (
	"strings"
	"testing"
)

// importTable imports tables whose rows are separated by spaces.
func (s *shell) importTable(code int, tables ...string) importResult {
	s.t.Helper()
	args := []string{"--organization", "acme"}
	for _, table := range tables {
		text := strings.NewReplacer(" ", "\n", "@", "@acme.example", "ID", "00u1a2b3c4d5e6f7g8h",
			"ACCOUNT", "email_verified,"+samlHeader+",subject", "SAML", "true,"+samlRow("urn:a")).Replace(table)
		args = append(args, writeFile(s.t, "t.csv", text+"\n"))
	}
	return s.runImport(code, args...)
}

func TestImport_givesNoRoleToAnotherHolderOfTheAddress(t *testing.T) {
	t.Parallel()
	for name, tables := range map[string][2]string{
		"NameID":                    {"email,ACCOUNT ann@,SAML,new", "email,role,ACCOUNT ann@,owner,SAML,old"},
		"ID attribute":              {"email,id_attribute,ACCOUNT ann@,uid,SAML,new", "email,role,id_attribute,ACCOUNT ann@,owner,uid,SAML,old"},
		"addresses as NameIDs":      {"email,ACCOUNT ann@,SAML,a@", "email,role,ACCOUNT ann@,owner,SAML,alee@"},
		"merged rows":               {"email,ACCOUNT ann@,SAML,new", "email,role,ACCOUNT ann@,owner,SAML,old ann@,member,SAML,new"},
		"subject without an issuer": {"scim_id,email,external_id 1,old@,ID1 2,ann@,ID2", "email,role,subject ann@,owner,ID1"},
		"external ID of a link":     {"email,ACCOUNT old@,SAML,ID1 ann@,SAML,", "email,role,external_id ann@,owner,ID1"},
		"inactive holder": {
			"id,email,active,ACCOUNT 1,old@,false,SAML,old ,ann@,true,SAML,", "id,email,role,ACCOUNT k1,ann@,owner,SAML,old",
		},
		"a reused short external ID, without names": {
			"scim_id,email,active,external_id,ACCOUNT 1,old@,false,ann,SAML,old 2,ann@,true,ann,SAML,", "email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused short external ID and user name": {
			"scim_id,user_name,name,email,active,external_id,ACCOUNT 1,old,alee,old@,false,e1,SAML,old 2,alee,,ann@,true,e1,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused short external ID as the name": {
			"scim_id,name,email,active,external_id,ACCOUNT 1,ALee,old@,false,alee,SAML,old 2,ALee,ann@,true,alee,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused short external ID, with the address as the name": {
			"scim_id,given_name,family_name,email,active,external_id,ACCOUNT 1,ann,ann,old@,false,e1,SAML,old 2,ann,ann,ann@,true,e1,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused short external ID, with punctuation in the name": {
			`scim_id,name,email,active,external_id,ACCOUNT 1,"ann,ann",old@,false,e1,SAML,old 2,"ann,ann",ann@,true,e1,SAML,`,
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused short external ID, with a placeholder as the name": {
			"scim_id,name,email,active,external_id,ACCOUNT 1,Unknown,old@,false,e1,SAML,old 2,Unknown,ann@,true,e1,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a namesake with a reused short external ID": {
			"scim_id,given_name,family_name,email,active,external_id,ACCOUNT 1,Ann,Lee,old@,false,alee,SAML,old 2,Ann,Lee,ann@,true,alee,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused long user name as the external ID": {
			"scim_id,email,active,external_id,ACCOUNT 1,old@,false,christopherlee01,SAML,old 2,ann@,true,christopherlee01,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"a reused long user name with a number inside": {
			"scim_id,email,active,external_id,ACCOUNT 1,old@,false,christopher2lee_ext,SAML,old 2,ann@,true,christopher2lee_ext,SAML,",
			"email,role,ACCOUNT ann@,owner,SAML,old",
		},
		"external ID without a SCIM ID": {
			"scim_id,email,external_id 1,old@,ID1 2,ann@,ID2", "email,role,external_id ann@,owner,ID1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			s.run("org", "create", "acme")
			s.importTable(0, tables[0])
			s.importTable(1, tables[1]).assertInDoubt(t, "t.csv:2", s.getUser("acme", "ann@acme.example").ID)
			// The role is still missing if a row without IDs can add it.
			s.importTable(0, "email,role ann@,owner").assertCounts(t, "people", map[string]int{"completed": 1})
		})
	}
}

func TestImport_recognizesALeaversAccountAtADeletedConnection(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "email,ACCOUNT ann@,SAML,a")
	s.run("user", "delete", "acme", "ann@acme.example", "--yes")
	s.run("connection", "delete", "acme", string(s.onlyConnection("acme").ID), "--yes")
	s.importTable(1, "email,email_verified,idp_entity_id,subject ann.lee@,true,urn:a,a").assertCounts(t, "people", map[string]int{"refused": 1})
}

func TestImport_acceptsHarmlessRowsThatShareOrChangeAnID(t *testing.T) {
	t.Parallel()
	const shared = "email,ACCOUNT old@,SAML,a ann@,SAML,a"
	for name, tables := range map[string][]string{
		"repeated":                {shared, shared},
		"an old and a new record": {"email,active,ACCOUNT old@,false,SAML,a ann@,true,SAML,a"},
		"two SCIM records":        {"scim_id,email,active,external_id 1,old@,false,ID1 2,ann@,true,ID1"},
		"a table, then SCIM IDs": {
			"id,email,active 1,old@,false 2,ann@,true", "scim_id,email,active,external_id 1,old@,false,ID1 2,ann@,true,ID1",
		},
		"a recreated user": {
			"scim_id,email,active,external_id,ACCOUNT 1,old@,false,ID1,SAML,a 2,ann@,true,ID1,SAML,", "email,role,ACCOUNT ann@,admin,SAML,a",
		},
		"a recreated user with a short external ID, matched by ID": {
			"scim_id,email,active,external_id,ACCOUNT 1,old@,false,e1,SAML,a 2,ann@,true,e1,SAML,",
			"id,email k1,ann@", "id,email,role,ACCOUNT k1,ann@,admin,SAML,a",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			s.run("org", "create", "acme")
			for _, table := range tables {
				s.importTable(0, table)
			}
			if !s.getUser("acme", "ann@acme.example").Active {
				t.Error("Ann is inactive")
			}
		})
	}
}

func TestImport_findsALeaverWhoseOtherRowHasAColleaguesID(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "id,email,ACCOUNT 1,ann@,SAML, 2,old@,SAML,ID1")
	s.importTable(1, "id,email,active 1,,false", "scim_id,email,role,external_id 8,old@,, 5,ann@,owner,ID1")
	s.importTable(0, "email,role ann@,owner").assertCounts(t, "people", map[string]int{"completed": 1})
}

func TestImport_recognizesAnAccountThatWasUnlinked(t *testing.T) {
	t.Parallel()
	const ann = "ann@acme.example"
	var (
		remove     = []string{"user", "delete", "acme", ann, "--yes"}
		deactivate = []string{"user", "update", "acme", ann, "--active", "false"}
		rename     = []string{"user", "update", "acme", ann, "--email", "ann.lee@acme.example"}
		invite     = []string{"user", "invite", "acme", ann, "--no-email", "--confirm"}
	)
	for name, test := range map[string]struct {
		commands [][]string
		address  string
		code     int
	}{
		"a deleted user's next holder":     {[][]string{remove, invite}, "ann@", 1},
		"a renamed user's next holder":     {[][]string{rename, invite}, "ann@", 1},
		"a deleted user's new address":     {[][]string{remove}, "alee@", 1},
		"a deactivated user's new address": {[][]string{deactivate}, "alee@", 1},
		"the same user":                    {nil, "ann@", 0},
		"the account's real owner":         {nil, "bob@", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			s.run("org", "create", "acme")
			s.importTable(0, "email,ACCOUNT ann@,SAML,ID1 bob@,SAML,")
			s.run("link", "delete", "acme", ann, "--yes")
			for _, command := range test.commands {
				s.run(command...)
			}
			s.importTable(test.code, "email,role,ACCOUNT "+test.address+",owner,SAML,ID1")
			s.importTable(test.code, "email,team,external_id "+test.address+",Sales,ID1")
		})
	}
}
