package oauth

import (
	"context"
	"crypto/sha256"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// approval is a single-use authorization for one client, issued by an owner or the operator. It does not contain the
// client ID, but is sealed so that it can be decrypted only for that client.
type approval struct {
	ID      string         `json:"id"` // reused as the ID of the resulting refresh token, to link the token to this approval
	Expires directory.Time `json:"exp"`
	Era     directory.Era  `json:"era,omitempty"`
}

// authorizationCode is the content of an authorization code (RFC 6749 §4.1.2). The code is bound to its client when it
// is sealed.
type authorizationCode struct {
	Approval approval `json:"a"`
	Redirect []byte   `json:"r"` // SHA-256 of the redirect URI that the code was sent to
	// ExplicitRedirect is true if the client sent redirect_uri. The token request must then repeat that parameter.
	ExplicitRedirect bool           `json:"n,omitempty"`
	Challenge        string         `json:"c,omitempty"` // S256 code challenge (RFC 7636 §4.2); empty without PKCE
	Expires          directory.Time `json:"exp"`
}

// Operations returns the API operations that the service implements.
func (s *Service) Operations() []api.Handler {
	return []api.Handler{api.Bind(api.Do.ApproveScimClient, s.IssueApprovalCode)}
}

// IssueApprovalCode issues an approval code for one of the organization's clients. The code must be entered on the
// authorization page within ApprovalTTL, and can be exchanged for tokens only once. Any error has one of these kinds:
//   - KindNotFound if the client does not exist
//   - KindConflict if the client has no redirect URI or the organization cannot use SCIM
//   - KindUnavailable if this node cannot serve requests
func (s *Service) IssueApprovalCode(ctx context.Context, call api.Call, _ api.None) (api.ScimClientApproval, error) {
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
			"the client does not need approval because it has no redirect URI and uses the client credentials grant")
	}
	if oauthErr := checkSCIMEnabled(view, client.Organization); oauthErr != nil {
		return api.ScimClientApproval{}, directory.Errorf(directory.KindConflict, "", "%s", oauthErr.Detail)
	}
	expires := s.Now().Add(ApprovalTTL)
	text, err := s.approvals.SealJSON(approval{ID: s.NewID(), Expires: directory.Time(expires.UnixMicro()), Era: view.Era()}, clientAAD(client))
	return api.ScimClientApproval{Code: api.Secret(text), Expires: expires.UTC()}, err
}

// replayHash returns the hash that the ledger stores to mark the approval as used.
func (a approval) replayHash() directory.Hash { return sha256.Sum256([]byte("oauth approval " + a.ID)) }

// replayExpiry returns the time by which all authorization codes for the approval will have expired.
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

// decryptForClient decrypts a value that was sealed for the given client. It ignores surrounding spaces, which users may
// copy by accident.
func decryptForClient(box *seal.Box, scimclient *directory.SCIMClient, text string, v any) error {
	return box.OpenJSON(strings.TrimSpace(text), maxSealedLength, clientAAD(scimclient), v)
}
