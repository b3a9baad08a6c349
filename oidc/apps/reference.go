package apps

import (
	"cmp"
	"context"
	"errors"
	"unicode/utf8"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// PathReferenceID is where an application says which id somebody has in its own database.
const PathReferenceID = directory.PathIssuer + "/reference-id"

// SetReferenceID gives the person behind an access token a reference id, unless they have another one. It takes the client secret, because people
// can see their own tokens and must not choose whose row is theirs. Errors: *authserver.Error without Redirect, KindUnavailable.
func (s *Service) SetReferenceID(ctx context.Context, r authserver.Request) (err error) {
	defer s.count("reference_id", &err)
	if fault := authserver.Once(r.Form); fault != nil {
		return fault
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	application, err := applicationOf(view, &r)
	if err != nil {
		return err
	}
	if application.Public() {
		return authserver.Refuse(authserver.CodeUnauthorizedClient, "only an application with a client secret may set reference ids")
	}
	t, valid := s.openAccess(r.Form.Get("access_token"))
	var who Who
	if valid {
		who, _, valid = s.behind(view, directory.Hash(t.Session))
	}
	if !valid || t.Application != application.ID {
		return authserver.Refuse(authserver.CodeInvalidGrant, "access_token is not accepted: it has expired, is of another client, or its session has ended")
	}
	reference := directory.Reference{Kind: directory.OfUser, ID: string(who.User.ID), Value: r.Form.Get("reference_id")}
	if reference.Value == "" || !utf8.ValidString(reference.Value) {
		return authserver.Refuse(authserver.CodeInvalidRequest, "reference_id is required, in UTF-8")
	}
	result, err := s.Proposer.Propose(ctx, command.Command{
		Organization: who.Organization.ID, Actor: "application:" + string(application.ID),
		Payload: &command.PutReferences{References: []directory.Reference{reference}, OnlyFirst: true},
	})
	err = cmp.Or(err, result.Err())
	if refusal, ok := errors.AsType[*directory.Error](err); ok && (refusal.Kind == directory.KindInvalid || refusal.Kind == directory.KindConflict || refusal.Kind == directory.KindNotFound) {
		return authserver.Refuse(authserver.CodeInvalidRequest, "%s", refusal.Detail)
	}
	return err
}
