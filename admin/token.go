package admin

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// hintLength is the number of trailing characters of a token that are stored for display.
const hintLength = 4

var tokenKinds = [...]string{
	directory.TokenBearer: "bearer", directory.TokenAccess: "access", directory.TokenRefresh: "refresh",
}

// toAPISCIMToken converts a token to its API form, which omits the secret value.
func toAPISCIMToken(t *directory.Token) api.ScimToken {
	return api.ScimToken{
		ID:       string(t.ID),
		Kind:     tokenKinds[t.Kind],
		Client:   string(t.Client),
		Name:     t.Name,
		Hint:     t.Hint,
		Created:  t.Created.UTC(),
		Creator:  t.Creator,
		Expires:  t.Expires.UTCOrNil(),
		LastUsed: t.LastUsed.UTCOrNil(),
		LastIP:   t.LastIP,
	}
}

// createSCIMToken creates a SCIM bearer token, which is returned only once. The error is KindForbidden if the plan does not
// include SCIM, and KindTooLarge if the organization has too many tokens.
func (s *Service) createSCIMToken(ctx context.Context, call api.Call, in api.NewScimToken) (api.CreatedScimToken, error) {
	token := &directory.Token{
		ID:           directory.TokenID(s.deps.NewID()),
		Organization: directory.OrganizationID(call.Organization),
		Name:         strings.TrimSpace(in.Name),
	}
	if err := directory.ValidateTokenName(token.Name); err != nil {
		return api.CreatedScimToken{}, err
	}
	if err := directory.ValidateText("name", token.Name); err != nil {
		return api.CreatedScimToken{}, err
	}
	if in.Expires != nil {
		if !in.Expires.After(s.deps.Now()) {
			return api.CreatedScimToken{}, directory.Errorf(directory.KindInvalid, "expires_at",
				"%s must be in the future", "expires_at")
		}
		token.Expires = directory.Time(in.Expires.UnixMicro())
	}
	o, err := s.findOrganizationWithSCIM(ctx, call)
	if err != nil {
		return api.CreatedScimToken{}, err
	}
	var replacedIDs []string // IDs of the tokens that the new one replaces
	if o.Record().SingleToken {
		for old := range o.TokensOf(directory.TokenBearer, "") {
			replacedIDs = append(replacedIDs, string(old.ID))
		}
	}
	secret, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_")
	plaintext := secret.Reveal()
	token.Hint = plaintext[len(plaintext)-hintLength:]
	result, err := s.Propose(ctx, call, &command.CreateToken{Tokens: []command.NewToken{{
		ID: token.ID, Hash: hash, Name: token.Name, Hint: token.Hint, Expires: token.Expires,
	}}})
	if err != nil {
		return api.CreatedScimToken{}, err
	}
	token.Created = result.Created
	return api.CreatedScimToken{
		ScimToken: toAPISCIMToken(token),
		Token:     api.Secret(plaintext),
		SCIMBase:  s.scimBaseURL(o.Record()),
		Revoked:   replacedIDs,
		Warnings:  warnAboutSharedDirectory(o, len(replacedIDs)),
	}, nil
}

// listSCIMTokens returns an organization's bearer tokens, oldest first. OAuth tokens are listed with their clients instead.
func (s *Service) listSCIMTokens(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ScimTokens, error) {
	tokens := collections.Map(slices.Collect(o.TokensOf(directory.TokenBearer, "")), func(t *directory.Token) api.ScimToken {
		out := toAPISCIMToken(t)
		out.CreatorLeft = o.HasLeft(directory.Time(s.deps.Now().UnixMicro()), t.Author)
		return out
	})
	return api.ScimTokens{Tokens: tokens, RejectedRequests: int(o.SyncContact().RejectedRequests)}, nil
}

// revokeSCIMToken revokes a token of any kind. Each node rejects the token as soon as it has applied the command.
func (s *Service) revokeSCIMToken(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.RevokeToken{ID: directory.TokenID(call.ID)})
	return api.None{}, err
}
