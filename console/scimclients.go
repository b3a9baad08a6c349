package console

import (
	"time"

	"domicile/internal/api"
)

const scimClientsPath = "/scim-clients"

// scimClientsPage manages the OAuth clients of the few identity providers that do not take a token.
var scimClientsPage = Page{
	Path: scimClientsPath, Title: "OAuth clients", Section: sectionSync, File: "scim-clients", Requires: api.Do.ListScimClients.Spec,
	Guide:      "docs/customers/directory-sync.md#use-an-oauth-client",
	IsRelevant: mayUseSCIMClients,
	Show:       func(req *Request) (any, error) { return loadDirectorySync(req) },
	Actions: map[string]Button{
		"create-client":   {api.Do.CreateScimClient.Spec, createSCIMClient},
		"delete-client":   {api.Do.DeleteScimClient.Spec, deleteSCIMClient},
		"approve-client":  {api.Do.ApproveScimClient.Spec, approveSCIMClient},
		"rotate-secret":   {api.Do.RotateScimClientSecret.Spec, rotateSCIMSecret},
		"finish-rotation": {api.Do.FinishScimClientRotation.Spec, finishSCIMRotation},
	},
	Tasks: []Task{{api.Do.CreateScimClient.Spec, "Create an OAuth client for SCIM: token URL, client credentials, rotate secret"}},
}

func mayUseSCIMClients(req *Request) bool {
	if req.Organization.SCIMOff || req.Caller.ViaSetupLink {
		return false
	}
	google, err := findGoogleSync(req)
	return google == nil && err == nil
}

func createSCIMClient(req *Request) (Result, error) {
	client, err := runOpWithForm(req, api.Do.CreateScimClient, req.Form)
	if err != nil {
		return Result{}, err
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if err != nil {
		return Result{}, err
	}
	values := []Value{
		{"SCIM base URL", organization.SCIMBase}, {"Client ID", client.ID}, {"Client secret", string(client.Secret)},
		{"Token URL", client.TokenURL},
	}
	if len(client.RedirectURIs) > 0 {
		values = append(values, Value{"Authorization URL", client.AuthorizeURL})
	}
	return Result{Created: true, File: "new-credentials", Data: createdCredentials{Title: "Your new client", Values: values}}, nil
}

func rotateSCIMSecret(req *Request) (Result, error) {
	client, err := runOpWithForm(req, api.Do.RotateScimClientSecret, req.Form, req.Form.Get("id"))
	values := []Value{{"Client ID", client.ID}, {"Client secret", string(client.Secret)}}
	return Result{Created: true, File: "new-credentials", Data: createdCredentials{Title: "Your new secret", Values: values}}, err
}

var finishSCIMRotation = withConfirmation(confirmPrompt{
	Title: "Revoke the previous secret?", Text: "An identity provider that still uses it gets no new tokens.", Button: "Revoke",
}, newButtonAction(api.Do.FinishScimClientRotation, Result{Text: "The previous secret was revoked."}, "id"))

var deleteSCIMClient = withEndedAgents(withConfirmation(confirmPrompt{
	Title: "Delete the OAuth client?", Text: "Identity providers that use it will lose access immediately.", Button: "Delete",
}, newButtonAction(api.Do.DeleteScimClient, Result{Text: "The client and its tokens were deleted."}, "id")))

// approvalCode is a code for approving an OAuth client. The user enters it on our authorization page, which the
// identity provider opens.
type approvalCode struct {
	Code    string
	Expires time.Time
}

func approveSCIMClient(req *Request) (Result, error) {
	approval, err := runOp(req, api.Do.ApproveScimClient, api.None{}, req.Form.Get("id"))
	return Result{File: "approval", Data: approvalCode{string(approval.Code), approval.Expires}}, err
}
