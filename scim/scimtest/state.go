package scimtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
)

// errorURN is the schema URN of a SCIM error response (RFC 7644 §3.12).
const errorURN = "urn:ietf:params:scim:api:messages:2.0:Error"

// summarizeResponse returns the status of a response and, if the body is a SCIM error, its scimType and detail.
func summarizeResponse(status int, body []byte) Response {
	var scimErr struct {
		Schemas  []string
		ScimType string
		Detail   string
	}
	if json.Unmarshal(body, &scimErr) != nil || !slices.Contains(scimErr.Schemas, errorURN) {
		return Response{Status: status}
	}
	return Response{Status: status, ScimType: scimErr.ScimType, Detail: scimErr.Detail}
}

// runSingleStep runs a step that has no parallel substeps. If checkUnchanged is set, it also verifies that a rejected
// request did not change the tenant's data.
func (p *conversationPlayer) runSingleStep(s Step) stepOutcome {
	if !p.checkUnchanged || s.Method == http.MethodGet {
		return p.sendAndCheck(s)
	}
	before, err := p.readUsersAndGroups(s.Tenant)
	if err != nil {
		return stepOutcome{name: s.Name, failures: []string{err.Error()}}
	}
	out := p.sendAndCheck(s)
	if out.response.Status < 400 {
		return out
	}
	after, err := p.readUsersAndGroups(s.Tenant)
	if err != nil {
		out.failures = append(out.failures, err.Error())
	} else if after != before {
		out.failures = append(out.failures,
			fmt.Sprintf("the request failed with status %d, but the data changed from %s to %s", out.response.Status,
				before, after))
	}
	return out
}

// readUsersAndGroups returns the concatenated responses of the tenant's /Users and /Groups endpoints.
func (p *conversationPlayer) readUsersAndGroups(tenant string) (string, error) {
	t := p.tenants[cmp.Or(tenant, "a")]
	state := ""
	for _, endpoint := range []string{"/Users", "/Groups"} {
		request, err := http.NewRequestWithContext(p.ctx, http.MethodGet, t.Base+endpoint+"?count=1000", nil)
		if err != nil {
			return "", err
		}
		request.Header.Set("Authorization", "Bearer "+t.Token)
		response, err := p.client.Do(request)
		if err != nil {
			return "", err
		}
		body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
		_ = response.Body.Close()
		if err != nil {
			return "", err
		}
		if response.StatusCode != http.StatusOK {
			return "", fmt.Errorf("cannot list %s: status %d", endpoint, response.StatusCode)
		}
		state += string(body)
	}
	return state, nil
}
