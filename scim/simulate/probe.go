package simulate

import (
	"fmt"
	"net/http"
)

// probeStep is one request in an IdP's connection test. The request can refer to resources that earlier steps created.
type probeStep struct {
	request    func(ids map[string]string) request
	wantStatus []int
	wantEmpty  bool   // the response must be a list with a totalResults of 0
	saveIDAs   string // key under which the ID in the response is saved
}

// stepExpectingOK returns a step that sends r and expects status 200.
func stepExpectingOK(r request) probeStep {
	return probeStep{request: func(map[string]string) request { return r }, wantStatus: []int{http.StatusOK}}
}

// stepExpectingEmptyList returns a step that sends the query r and expects no results.
func stepExpectingEmptyList(r request) probeStep {
	t := stepExpectingOK(r)
	t.wantEmpty = true
	return t
}

// unusedUserName returns a user name that does not exist on the server.
func unusedUserName(domain string) string { return "nobody-has-this-name@probe." + domain }

func entraProbeSteps(domain string) []probeStep {
	guid := guidExternalID(1, len(domain))
	return []probeStep{
		stepExpectingEmptyList(newGet(usersPath, eqFilter("userName", "AzureAD_Test-"+guid))),
		stepExpectingEmptyList(newGet(groupsPath, parameter{"excludedAttributes", "members"},
			eqFilter("displayName", "AzureAD_Test-"+guid))),
		stepExpectingOK(newGet("/Schemas")),
	}
}

func oktaProbeSteps(domain string) []probeStep {
	return []probeStep{
		stepExpectingEmptyList(newGet(usersPath,
			append([]parameter{eqFilter("userName", unusedUserName(domain))}, pageParams(1, 100)...)...)),
		stepExpectingOK(newGet(usersPath, pageParams(1, 100)...)),
		stepExpectingOK(newGet(groupsPath, pageParams(1, 100)...)),
	}
}

func oneLoginProbeSteps(domain string) []probeStep {
	r := newGet(usersPath, eqFilter("userName", unusedUserName(domain)))
	r.suffix = "&"
	return []probeStep{stepExpectingEmptyList(r), stepExpectingOK(newGet(groupsPath))}
}

// connectionTestGroupName returns the name of the group that a connection test creates.
func connectionTestGroupName(domain string) string { return "Connection test of " + domain }

// jumpCloudProbeSteps creates, updates and deletes a user and a group, as JumpCloud's "Test Connection" button does.
func jumpCloudProbeSteps(domain string) []probeStep {
	name := fmt.Sprintf("jumpcloud-test@probe.%s", domain)
	user := func(given string, active bool) resource {
		return resource{
			"schemas": []string{userSchema}, "userName": name, "externalId": "jc-test",
			"name":   resource{"givenName": given, "familyName": "User"},
			"emails": []resource{{"value": name, "type": "work", "primary": true}}, "active": active,
		}
	}
	group := func(members ...member) resource {
		return withGroupSchema(resource{
			"displayName": connectionTestGroupName(domain), "members": append([]member{}, members...),
		})
	}
	deleteStatuses := []int{http.StatusOK, http.StatusNoContent}
	return []probeStep{
		stepExpectingOK(newGet(usersPath)),
		stepExpectingOK(newGet(groupsPath)),
		stepExpectingEmptyList(newGet(usersPath, eqFilter("userName", name))),
		{saveIDAs: "user", wantStatus: []int{http.StatusCreated}, request: func(map[string]string) request {
			return newPost(usersPath, user("Test", true))
		}},
		{wantStatus: []int{http.StatusOK}, request: func(ids map[string]string) request {
			return newPut(userPath(ids["user"]), user("Test2", true))
		}},
		{saveIDAs: "group", wantStatus: []int{http.StatusCreated}, request: func(map[string]string) request {
			return newPost(groupsPath, group())
		}},
		{wantStatus: []int{http.StatusOK}, request: func(ids map[string]string) request {
			return newPut(groupPath(ids["group"]), group(member{Value: ids["user"]}))
		}},
		{wantStatus: []int{http.StatusOK}, request: func(ids map[string]string) request {
			return newPut(userPath(ids["user"]), user("Test2", false))
		}},
		{
			wantStatus: deleteStatuses,
			request:    func(ids map[string]string) request { return newDelete(groupPath(ids["group"])) },
		},
		{wantStatus: deleteStatuses, request: func(ids map[string]string) request { return newDelete(userPath(ids["user"])) }},
	}
}

func auth0ProbeSteps(domain string) []probeStep {
	return []probeStep{stepExpectingEmptyList(newGet(usersPath, eqFilter("externalId", "auth0|"+unusedUserName(domain))))}
}

func googleProbeSteps(string) []probeStep {
	return []probeStep{stepExpectingOK(newGet(usersPath, parameter{"count", "1"}))}
}

func serviceProviderConfigProbeSteps(string) []probeStep {
	return []probeStep{stepExpectingOK(newGet("/ServiceProviderConfig"))}
}

func pingProbeSteps(domain string) []probeStep {
	r := newGet(usersPath, parameter{"filter", "userName Eq " + quote(unusedUserName(domain))})
	return []probeStep{stepExpectingEmptyList(r)}
}

func pocketIDProbeSteps(string) []probeStep {
	return []probeStep{
		stepExpectingOK(newGet(usersPath, pageParams(1, 1000)...)), stepExpectingOK(newGet(groupsPath, pageParams(1, 1000)...)),
	}
}
