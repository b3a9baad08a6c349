package oauth

import (
	"context"
	"crypto/sha256"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// approval is the consent of an owner or the operator to one client, once. It is sealed for its client, whose id is not in
// it.
type approval struct {
	ID      string         `json:"id"` // also of the refresh token that it buys: so what was bought can be found
	Expires directory.Time `json:"exp"`
}

// authorizationCode is an authorization code (RFC 6749 §4.1.2), sealed for its client.
type authorizationCode struct {
	Approval         approval       `json:"a"`
	Redirect         []byte         `json:"r"`           // SHA-256 of the redirect URI that got it
	ExplicitRedirect bool           `json:"n,omitempty"` // the client named that URI, and has to name it again
	Challenge        string         `json:"c,omitempty"` // S256 (RFC 7636 §4.2); empty: none
	Expires          directory.Time `json:"exp"`
}

// Operations lists those of the API that the service runs.
func (s *Service) Operations() []api.Handler {
	return []api.Handler{api.Bind(api.Do.ApproveScimClient, s.Approve)}
}

// Approve makes an approval of one of the organization's clients, to be entered on the authorization page within
// ApprovalTTL. It buys tokens once. Errors: KindNotFound; KindConflict where it would be of no use; KindUnavailable.
func (s *Service) Approve(ctx context.Context, call api.Call, _ api.None) (api.ScimClientApproval, error) {
	view, err := s.confirmedView(ctx)
	if err != nil {
		return api.ScimClientApproval{}, err
	}
	client, ok := view.SCIMClient(directory.SCIMClientID(call.ID))
	if !ok || client.Organization != directory.OrganizationID(call.Organization) {
		return api.ScimClientApproval{}, directory.Errorf(directory.KindNotFound, "", "there is no OAuth client %q", call.ID)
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

// replayHash is what the ledger remembers of an approval that bought tokens.
func (a approval) replayHash() directory.Hash { return sha256.Sum256([]byte("oauth approval " + a.ID)) }

// replayExpiry is when the last code of the approval has expired.
func (a approval) replayExpiry() directory.Time {
	return a.Expires + directory.Time(CodeTTL.Microseconds())
}

// clientAAD is what approvals and codes of a client are bound to, besides region and cluster.
func clientAAD(c *directory.SCIMClient) []byte {
	return []byte(string(c.Organization) + "\x00" + string(c.ID))
}

// maxSealedLength bounds the texts that are opened, in bytes.
const maxSealedLength = 2000

// openForClient reads what was sealed for the same client. A person may have copied spaces along.
func openForClient(box *seal.Box, c *directory.SCIMClient, text string, v any) error {
	return box.OpenJSON(strings.TrimSpace(text), maxSealedLength, clientAAD(c), v)
}
