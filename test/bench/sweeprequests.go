package main

// scimRoot is the base path of the main organization's SCIM endpoint.
const scimRoot = "/scim/v2/{id}"

// sweepSCIMReads returns the reads that identity providers and scripts commonly send.
func sweepSCIMReads() (all []sweepRequest) {
	for _, path := range []string{
		`/ServiceProviderConfig`, `/Schemas`, `/ResourceTypes`,
		`/Users`, `/Users?count=0`, `/Users?startIndex=101&count=100`, `/Users?cursor=&count=100`, `/Users/{user}`,
		`/Users?sortBy=userName`, `/Users?sortBy=userName&sortOrder=descending`, `/Users?sortBy=name.familyName`,
		`/Users?sortBy=meta.lastModified`,
		`/Users?filter=id eq "{user}"`,
		`/Users?filter=userName eq "{email}"`,
		`/Users?filter=userName eq "{email}" and active eq true`,
		`/Users?filter=userName eq "{email}" or externalId eq "ext-nobody"`,
		`/Users?filter=userName sw "{local name}@"`,
		`/Users?filter=userName co "{local name}@"`,
		`/Users?filter=externalId eq "ext-{local name}"`,
		`/Users?filter=emails.value eq "{email}"`,
		`/Users?filter=emails[type eq "work"].value eq "{email}"`,
		`/Users?filter=emails[type eq "work" and value eq "{email}"]`,
		`/Users?filter=groups.value eq "{group}"`,
		`/Users?filter=active eq true`,
		`/Users?filter=active eq false`,
		`/Users?filter=displayName eq "Nobody"`,
		`/Users?filter=meta.lastModified gt "{now}"`,
		`/Users?filter=urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:employeeNumber eq "{local name}"`,
		`/Groups?excludedAttributes=members&count=10`, `/Groups?startIndex=2&count=10`, `/Groups/{group}`,
		`/Groups/{group of everybody}?excludedAttributes=members`,
		`/Groups?filter=displayName eq "Department 2"`,
		`/Groups?filter=displayName eq "Everybody 1"&excludedAttributes=members`,
		`/Groups?filter=externalId eq "nothing"`,
		`/Groups?filter=members.value eq "{user}"&excludedAttributes=members`,
		`/Groups?filter=members[value eq "{user}"]&excludedAttributes=members`,
		`/Groups?filter=id eq "{group of everybody}" and members eq "{user}"&excludedAttributes=members`,
		`/Groups?filter=id eq "{group of everybody}" and members[value eq "{user}"]&excludedAttributes=members`,
	} {
		all = append(all, newRequest("GET "+scimRoot+path, ""))
	}
	return all
}

// newCycle takes a line and a body for each request; see newRequest.
func newCycle(linesAndBodies ...string) (cycle sweepCycle) {
	for i := 0; i < len(linesAndBodies); i += 2 {
		cycle.requests = append(cycle.requests, newRequest(linesAndBodies[i], linesAndBodies[i+1]))
	}
	return cycle
}

func newFinalCycle(linesAndBodies ...string) sweepCycle {
	return sweepCycle{requests: newCycle(linesAndBodies...).requests, isFinal: true}
}

func scimPatch(operation string) string {
	return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operation + `]}`
}

func scimGroup(name, members string) string {
	return `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"` + name + `","members":[` + members + `]}`
}

// sweepWrites lists the common writes and their dry runs. Every name must be unique.
var sweepWrites = []sweepCycle{
	newCycle(
		"POST "+scimRoot+"/Users", string(userDocument("new{n}")),
		"PUT "+scimRoot+"/Users/{$id}", string(userDocument("renamed{n}")),
		"PATCH "+scimRoot+"/Users/{$id}  (title)", scimPatch(`{"op":"replace","path":"title","value":"Chief"}`),
		"PATCH "+scimRoot+"/Users/{$id}  (deactivate)", scimPatch(`{"op":"replace","path":"active","value":false}`),
		"PATCH "+scimRoot+"/Users/{$id}  (reactivate)", scimPatch(`{"op":"replace","path":"active","value":true}`),
		"DELETE "+scimRoot+"/Users/{$id}", "",
		"POST ~/deleted-users/{$id}/restore", "",
		"DELETE "+scimRoot+"/Users/{$id}  (restored user)", "",
		"DELETE ~/deleted-users/{$id}", "",
	),
	newCycle(
		"PATCH "+scimRoot+"/Groups/{group of everybody}?excludedAttributes=members  (remove one member)",
		scimPatch(`{"op":"remove","path":"members[value eq \"{other user}\"]"}`),
		"PATCH "+scimRoot+"/Groups/{group of everybody}?excludedAttributes=members  (add one member)",
		scimPatch(`{"op":"add","path":"members","value":[{"value":"{other user}"}]}`),
	),
	newCycle(
		"POST "+scimRoot+"/Groups  (one member)", scimGroup("New {n}", `{"value":"{user}"}`),
		"PATCH "+scimRoot+"/Groups/{$id}  (rename)", scimPatch(`{"op":"replace","path":"displayName","value":"Renamed {n}"}`),
		"PUT "+scimRoot+"/Groups/{$id}  (another member)", scimGroup("Renamed {n}", `{"value":"{other user}"}`),
		"DELETE "+scimRoot+"/Groups/{$id}  (one member)", "",
	),
	newCycle("POST ~/scim/dry-run  (create a user)", `{"method":"POST","path":"/Users","body":`+string(userDocument("trial"))+`}`),
	newCycle(
		"POST ~/users", `{"email":"guest{n}@agency.example","no_email":true,"confirm":true}`,
		"PATCH ~/users/{$id}", `{"display_name":"Guest"}`,
		"POST ~/users/{$id}/block", "",
		"POST ~/users/{$id}/unblock", "",
		"DELETE ~/users/{$id}?erase=true", "",
	),
	newCycle(
		"PUT ~/users/{other user}/roles/administrator", `{}`,
		"DELETE ~/users/{other user}/roles/administrator", "",
		"DELETE ~/users/{other user}/sessions", "",
		"POST ~/users/{other user}/links  (dry run)", `{"connection":"{connection}","subject":"another","dry_run":true}`,
	),
	newCycle(
		"POST ~/teams", `{"name":"Squad {n}"}`,
		"PATCH ~/teams/{$id}", `{"name":"Crew {n}"}`,
		"PUT ~/teams/{$id}/members/{other user}", `{"role":"member"}`,
		"DELETE ~/teams/{$id}", "",
	),
	newCycle(
		"POST /api/v1/roles", `{"id":"role-{n}","name":"Role {n}"}`,
		"PATCH /api/v1/roles/{$id}", `{"name":"Renamed {n}"}`,
		"DELETE /api/v1/roles/{$id}", "",
	),
	newCycle(
		"POST ~/access/preview  (map a group of 50 to a role)", `{"auto":{"roles":[{role mappings},{"group":"{group}","role":"auditor"}]}}`,
		"PUT ~/access  (map a group of 50 to a role)",
		`{"preview":"{$preview}","auto":{"roles":[{role mappings},{"group":"{group}","role":"auditor"}]}}`,
		"POST ~/access/preview  (remove that mapping)", `{"auto":{"roles":[{role mappings}]}}`,
		"PUT ~/access  (remove that mapping)", `{"preview":"{$preview}","auto":{"roles":[{role mappings}]}}`,
	),
	newCycle("POST ~/access/preview  (manual mode, for everybody)", `{"mode":"manual"}`),
	newCycle("POST ~/losses/{loss}/restore  (dry run)", `{"dry_run":true}`),
	newCycle("POST ~/held-sign-ins/{hold}/resolve  (dry run)", `{"answer":"same_person","version":{hold version},"dry_run":true}`),
	newCycle("POST ~/held-sign-ins/resolve  (dry run, for everybody who is held)", `{"cause":"new_account","dry_run":true}`),
	newCycle("POST ~/users/rename  (dry run, for everybody)", `{"dry_run":true}`),
	newCycle("POST ~/users/allow-takeover  (dry run, for everybody)", `{"dry_run":true}`),
	newCycle("POST ~/sign-in-preview  (require SSO, for everybody)", `{"require_sso":true}`),
	newCycle("POST ~/sign-in-preview  (disable the connection, for everybody)", `{"disable_connection":"{connection}"}`),
	newCycle("POST ~/preview  (rename)", `{"name":"Customer 0 number {n}"}`),
	newCycle("PATCH ~  (rename)", `{"name":"Customer 0 number {n}"}`),
	newCycle(
		"POST ~/connections/{connection}/preview-update  (rename)", `{"name":"Provider {n}"}`,
		"PATCH ~/connections/{connection}  (rename)", `{"name":"Provider {n}"}`,
	),
	newCycle(
		"POST ~/domains", `{"name":"added{n}.example"}`,
		"DELETE ~/domains/added{n}.example", "",
	),
	newCycle(
		"POST ~/scim-tokens", `{"name":"token {n}"}`,
		"DELETE ~/scim-tokens/{$id}", "",
	),
	newCycle(
		"POST ~/keys", `{"name":"key {n}","rights":["people:read"]}`,
		"DELETE ~/keys/{$id}", "",
	),
	newCycle(
		"POST ~/webhooks", `{"name":"webhook {n}","url":"{receiver}"}`,
		"DELETE ~/webhooks/{$id}", "",
	),
	newCycle(
		"POST /api/v1/organizations", `{"slug":"new-{n}","name":"New {n}"}`,
		"DELETE /api/v1/organizations/{$id}", "",
	),
	newCycle("PUT /api/v1/applications/{application}  (rename)", `{"name":"Editor plugin {n}"}`),
	newCycle("POST /api/v1/settings/preview  (same retention)", `{"new_scim":"active","request_rate":-1}`),
	newCycle("PUT /api/v1/settings  (same retention)", `{"new_scim":"active","request_rate":-1}`),
	newCycle("POST ~/connections/{connection}/reset-links  (dry run, for everybody)", `{"dry_run":true}`),

	newFinalCycle(
		"PATCH ~  (withhold an attribute, for everybody)", `{"withheld_attributes":["title"]}`,
		"PATCH ~  (disclose it again, for everybody)", `{"withheld_attributes":[]}`,
	),
	newFinalCycle(
		"POST "+scimRoot+"/Groups  (for everybody)", scimGroup("All {n}", "{all members}"),
		"DELETE "+scimRoot+"/Groups/{$id}  (for everybody)", "",
	),
	newFinalCycle("POST ~/agent-applications/{application}/forbid  (for everybody)", ""),
	newFinalCycle("DELETE ~/sessions  (for everybody)", ""),
	newFinalCycle("POST ~/connections/{connection}/reset-links  (for everybody)", `{}`),
	newFinalCycle(
		"PATCH ~/connections/{connection}  (another provider, for everybody)", `{"issuer":"{issuer}-other","client_secret":"the other secret"}`,
		"POST ~/provider-replacement/handover", `{"keep_credentials":true}`,
	),
}
