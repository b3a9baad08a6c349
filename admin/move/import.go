package move

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

func (s *Service) addArchivePart(ctx context.Context, call api.Call, in api.Envelope) (api.None, error) {
	if err := s.CheckRoom(); err != nil {
		return api.None{}, err
	}
	content, err := s.openEnvelope(&in, api.EnvelopePart)
	if err == nil {
		call.Organization = in.Organization
		_, err = s.Propose(ctx, call, &command.StagePart{ID: directory.PartIDOf(content), Content: string(content)})
	}
	return api.None{}, err
}

func (s *Service) listArchiveParts(ctx context.Context, call api.Call, _ api.None) (list api.ArchiveParts, err error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return list, err
	}
	for part := range view.ArchivePartsOf(directory.OrganizationID(call.ID)) {
		list.Parts = append(list.Parts, encoding.EncodeToString(part.ID[:]))
	}
	return list, nil
}

func (s *Service) deleteArchiveParts(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	call.Organization = call.ID
	_, err := s.Propose(ctx, call, &command.DropParts{})
	return api.None{}, err
}

func (s *Service) receiveArchive(ctx context.Context, call api.Call, in api.Import) (api.Arrival, error) {
	var x archiveIndex
	if err := s.openJSONEnvelope(&in.Index, api.EnvelopeIndex, &x); err != nil {
		return api.Arrival{}, err
	}
	id := directory.OrganizationID(in.Index.Organization)
	cmd, err := s.newArriveCommand(id, &x, in.Slug)
	if err != nil {
		return api.Arrival{}, err
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Arrival{}, err
	}
	o, _ := view.Organization(id)
	if move := view.LatestMove(id); move.State != directory.MoveArrived || move.Other.ID != cmd.From.ID ||
		move.Frozen != x.Frozen {
		if err := s.checkImportable(view, id, &x); err != nil {
			return api.Arrival{}, err
		}
		if err := s.CheckRoom(); err != nil { // Even a check decodes the whole organization.
			return api.Arrival{}, err
		}
		c := command.Command{Organization: id, Actor: call.Actor, Payload: cmd}
		isFinal, depth := x.Copy || x.Frozen != 0, state.WithLogRows
		if !isFinal {
			depth = state.WithoutLogRows // Decoding the rows takes long, and this archive is not stored.
		}
		if o, err = s.previewImport(view, c, depth); err == nil && isFinal {
			_, err = s.ProposeCommand(ctx, c)
		}
		if err != nil {
			return api.Arrival{}, err
		}
	}
	result := api.Arrival{
		Outcome: "checked", ID: string(id), Slug: o.Record().Slug, Users: collections.Count(o.AllUsers()), Tasks: x.Tasks,
	}
	switch {
	case x.Copy:
		result.Outcome = "copied"
	case x.Frozen != 0:
		result.Outcome = "moved"
		result.Receipt, err = s.newReceipt(&in.Index, cmd, result.Slug)
	}
	return result, err
}

// newArriveCommand builds the Arrive command for an archive index and encrypts the archive's secrets for this cluster.
func (s *Service) newArriveCommand(id directory.OrganizationID, x *archiveIndex, slug string) (*command.Arrive, error) {
	from, err := s.parseDestination(x.From)
	if err != nil || len(x.Parts)%len(directory.PartID{}) != 0 {
		return nil, damagedFileError()
	}
	cmd := &command.Arrive{Reason: directory.ArrivalMoved, From: from, Frozen: x.Frozen, Slug: slug}
	if x.Copy {
		cmd.Reason = directory.ArrivalCopied
	}
	for part := range slices.Chunk(x.Parts, len(directory.PartID{})) {
		cmd.Parts = append(cmd.Parts, directory.PartID(part))
	}
	for _, old := range x.Secrets {
		location := directory.SecretRow{ID: old.Row, Field: old.Field}.SealContext(s.Identity.Region, s.Identity.Cluster, id)
		sealed, err := s.Keyring.Seal(location, seal.NewSecret(old.Text))
		if err != nil {
			return nil, damagedFileError()
		}
		cmd.Secrets = append(cmd.Secrets, directory.ResealedSecret{Old: old.Sealed, New: sealed})
	}
	return cmd, nil
}

const startOverHint = "to start over, unfreeze the organization in the source cluster and repeat the move"

// checkImportable rejects an archive that this cluster cannot read yet. It also rejects an outdated archive that would
// bring back erased or revoked data, and one that would lose the product's login or a ban on agents.
func (s *Service) checkImportable(view *state.View, id directory.OrganizationID, x *archiveIndex) error {
	if err := levels.CheckReleased(x.Level); err != nil {
		return conflictErrorf("%s", err)
	}
	created := directory.Time(x.Created.UnixMicro())
	o, exists := view.Organization(id)
	switch move, tombstone := view.LatestMove(id), view.Tombstone(id); {
	case x.Level > view.Level():
		return conflictErrorf("the archive is from a newer release; upgrade this cluster first")
	case exists:
		return conflictErrorf("the organization already exists in this cluster as %s; if the existing organization is a test copy, delete it first", o.Record().Slug)
	case x.Copy && tombstone.Arrived != 0 && created <= tombstone.Deleted:
		// The test copy would overwrite the tombstone that is needed to restore the original.
		return conflictErrorf("this test copy was created before the original organization was deleted in this cluster; create a new copy")
	case x.OfCopy && tombstone.Original && move.State != directory.MoveLeft:
		return conflictErrorf("import the test copy into another cluster. The original organization was deleted in this cluster, and it could not be restored if this test copy took its place")
	case x.Copy:
	case view.QuietSince() != 0:
		return errQuiet
	case x.NeedsProductLogin && !view.Settings().HasProductLogin():
		return conflictErrorf("the organization's invited users sign in at the product, and emailed codes would bypass that login in the new cluster; set product_login_url there with 'domicile settings set', and repeat the move")
	case x.ForbidsAgents && !hasApplicationForAgents(view):
		return conflictErrorf("the organization forbids an application for agents, and the new cluster has none to which the ban could apply; register the application there with agent_grants, or lift the ban with 'domicile agent allow', and repeat the move")
	case created+directory.ArchiveTTL < directory.Time(s.Now().UnixMicro()):
		return conflictErrorf("the archive's data is more than a week old; " + startOverHint)
	case move.State == directory.MoveLeft && created <= move.Modified:
		return conflictErrorf("the archive is out of date because the organization has moved from this cluster to %s",
			clusterName(&move.Other))
	case created <= tombstone.Deleted, x.Frozen != 0 && created <= tombstone.Discarded:
		return conflictErrorf("the archive is out of date because the organization was deleted in this cluster or its move was discarded; " + startOverHint)
	case !x.OfCopy:
		return s.checkNoKeyOfTestCopy(view, id)
	}
	return nil
}

// previewImport applies the command to a copy of the view and validates the resulting organization. Anyone can encrypt
// an archive for this cluster, so an archive is untrusted and must pass this check before it is written to the log.
func (s *Service) previewImport(view *state.View, c command.Command, depth state.CheckDepth) (*state.Organization, error) {
	result, after := s.Try(view, c)
	if err := result.Err(); err != nil {
		return nil, explainIDConflict(view, c, err)
	}
	o, _ := after.Organization(c.Organization)
	if err := after.CheckOrganization(o, depth); err != nil {
		return nil, directory.Errorf(directory.KindInvalid, "", "the archive cannot be used: %v", err)
	}
	return o, directory.ValidateSlug(o.Record().Slug)
}

func (s *Service) newReceipt(index *api.Envelope, cmd *command.Arrive, slug string) (*api.Envelope, error) {
	send, err := s.newEnvelopeSealer(index.Organization, index.ToKey, &cmd.From)
	if err != nil {
		return nil, err
	}
	return send.sealJSON(api.EnvelopeReceipt, receipt{Frozen: cmd.Frozen, Slug: slug})
}
