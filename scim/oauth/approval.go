package oauth

import (
	"context"
	"crypto/sha256"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// approval is a single-use consent to one client, given by an owner or the operator. It does not contain the client ID,
// but is bound to the client by its seal.
type approval struct {
	ID      string         `json:"id"` // also the ID of the refresh token issued for it, so that the token can be found
	Expires directory.Time `json:"exp"`
}

// authorizationCode is the content of an authorization code (RFC 6749 §4.1.2). It is bound to its client by its seal.
type authorizationCode struct {
	Approval approval `json:"a"`
	Redirect []byte   `json:"r"` // SHA-256 of the redirect URI that the code was sent to
	// the client sent redirect_uri, and must repeat it in the token request
	ExplicitRedirect bool           `json:"n,omitempty"`
	Challenge        string         `json:"c,omitempty"` // S256 code challenge (RFC 7636 §4.2); empty without PKCE
	Expires          directory.Time `json:"exp"`
}

// Operations returns the API operations that the service implements.
func (s *Service) Operations() []api.Handler {
	return []api.Handler{api.Bind(api.Do.ApproveScimClient, s.Approve)}
}

// Approve issues an approval code for one of the organization's clients. The code must be entered on the authorization
// page within ApprovalTTL, and can be used to obtain tokens only once. The error is of KindNotFound if the client does
// not exist, of KindConflict if the approval could not be used, and of KindUnavailable if this node cannot serve
// requests.
func (s *Service) Approve(ctx context.Context, call api.Call, _ api.None) (api.ScimClientApproval, error) {
	view, err := s.confirmedView(ctx)
	if err != nil {
		return api.ScimClientApproval{}, err
	}
	client, ok := view.SCIMClient(directory.SCIMClientID(call.ID))
	if !ok || client.Organization != directory.OrganizationID(call.Organization) {
		return api.ScimClientApproval{}, directory.Errorf(directory.KindNotFound, "", "OAuth client %q not found", call.ID)
	}
	if len(client.RedirectURIs) == 0 {
		return api.ScimClientApproval{}, directory.Errorf(directory.KindConflict, "redirect_uris",
			"the client has no redirect URI, so it uses client credentials and needs no approval")
	}
	if oauthErr := checkSCIMEnabled(view, client.Organization); oauthErr != nil {
		return api.ScimClientApproval{}, directory.Errorf(directory.KindConflict, "", "%s", oauthErr.Detail)
	}
	expires := s.Now().Add(ApprovalTTL)
	text, err := s.approvals.SealJSON(approval{ID: s.NewID(), Expires: directory.Time(expires.UnixMicro())}, clientAAD(client))
	return api.ScimClientApproval{Code: api.Secret(text), Expires: expires.UTC()}, err
}

// replayHash returns the hash under which the ledger remembers that the approval has been used.
func (a approval) replayHash() directory.Hash { return sha256.Sum256([]byte("oauth approval " + a.ID)) }

// replayExpiry returns the time by which all authorization codes for the approval have expired.
func (a approval) replayExpiry() directory.Time {
	return a.Expires + directory.Time(CodeTTL.Microseconds())
}

// clientAAD returns the additional authenticated data that binds approvals and codes to a client. The seal also binds
// them to the region and cluster.
func clientAAD(scimclient *directory.SCIMClient) []byte {
	return []byte(string(scimclient.Organization) + "\x00" + string(scimclient.ID))
}

// maxSealedLength is the maximum length of an approval or authorization code, in bytes.
const maxSealedLength = 2000

// openForClient opens a value that was sealed for c. It ignores surrounding spaces, which users may copy by accident.
func openForClient(box *seal.Box, scimclient *directory.SCIMClient, text string, v any) error {
	return box.OpenJSON(strings.TrimSpace(text), maxSealedLength, clientAAD(scimclient), v)
}
