package recovery

import (
	"context"
	"fmt"
	"slices"

	"domicile/console/move"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// remake restores a deleted organization from its archive, in one command. If there is not enough time for all parts, it counts the remaining
// ones, and the view has no organization yet.
func (r *recovery) remake(ctx context.Context, then side, now *state.View) (*state.View, error) {
	id := then.Record().ID
	if refusal := now.Move(id).Refusal(); refusal != nil {
		return nil, refusal
	}
	if len(r.Parts) > 0 {
		return nil, directory.Errorf(directory.KindInvalid, "parts", "a deleted organization comes back whole, not in part")
	}
	tombstone := now.Tombstone(id)
	if tombstone.Deleted == 0 || then.region.Level() < command.SeventhLevel || then.region.At() < tombstone.Arrived {
		return nil, directory.Errorf(directory.KindConflict, "backup",
			"nobody knows who was erased since this backup, so a deleted organization cannot come back from it; name a newer backup")
	}
	fork, o := then.region.Draft(then.Organization)
	withoutRevoked(fork, o, tombstone, now)
	lost := withoutTaken(fork, o, now)
	for _, webhook := range slices.Collect(fork.WebhooksOf(id)) {
		next := *webhook
		next.Cursor = move.Behind
		state.Webhooks.Put(fork, &next)
	}
	made := fork.Publish()
	if err := made.CheckOrganization(o); err != nil {
		return nil, err
	}
	parts, err := move.Parts(made, o, state.Whole, func(part directory.PartID, content []byte) (err error) {
		switch _, staged := now.Part(id, part); {
		case staged:
		case r.late():
			r.done.Left++
		default:
			now, err = r.take(ctx, r.at, now, &command.StagePart{ID: part, Content: string(content)})
		}
		return err
	})
	if err != nil || r.done.Left > 0 {
		return now, err
	}
	here := directory.Cluster{Region: directory.Region{ID: now.Identity().Region}, ID: now.Identity().Cluster}
	if now, err = r.take(ctx, r.at, now, &command.Arrive{Why: directory.ArrivalRestored, From: here, Parts: parts}); err != nil {
		return nil, err
	}
	r.done.Done++
	for user := range o.AllUsers() {
		if user.Active {
			r.done.Gain++
		}
	}
	r.note(api.RecoveryStep{Part: "settings", Change: returns, ID: string(id), Name: o.Record().Slug}, "done", "")
	for _, name := range lost {
		r.note(api.RecoveryStep{Part: "settings", Change: returns, ID: name, Name: name}, "refused", "another organization has this name now")
	}
	if root := then.Record().RootEmail; root != o.Record().RootEmail {
		r.note(api.RecoveryStep{Part: "settings", Change: returns, Name: root}, "refused", "the root user was replaced after the backup; set the new one")
	}
	later := len(tombstone.Active)
	for user := range o.AllUsers() {
		if _, known := slices.BinarySearch(tombstone.Active, user.Number); known {
			later--
		}
	}
	if later > 0 {
		r.note(api.RecoveryStep{Part: "people", Change: returns, Name: fmt.Sprint("added after the backup: ", later)}, "refused",
			"use a newer backup, or start a full sync at the identity provider")
	}
	return now, nil
}

// withoutRevoked applies later erasures, deletions, deactivations and revocations to a backup. The ordinary plan then decides what is
// restored.
func withoutRevoked(fork *state.State, o *state.Organization, t *directory.Tombstone, now *state.View) {
	fork.KeepCredentials(o, t)
	for _, user := range slices.Collect(o.AllUsers()) {
		_, active := slices.BinarySearch(t.Active, user.Number)
		_, inactive := slices.BinarySearch(t.Inactive, user.Number)
		switch {
		case !active && !inactive || now.Erased(t.Organization, user.ID):
			groups := slices.Collect(o.GroupsOf(user.Number))
			fork.DeleteUser(o, user)
			fork.ForgetCredentials(o, user.UserNameKey)
			fork.PutDeleted(o, &directory.DeletedUser{
				Organization: t.Organization, User: user, Groups: groups, Seq: fork.NextSeq(), Deleted: t.Deleted, Expires: t.Deleted + directory.DeletedLife,
			})
		case inactive && user.Active:
			next := *user
			next.Active, next.Version = false, fork.NextSeq()
			next.Keep(documentOf(user, false))
			o.PutUser(user, &next)
		}
	}
	for _, deleted := range slices.Collect(o.DeletedUsers()) {
		if now.Erased(t.Organization, deleted.User.ID) {
			fork.EraseDeleted(o, deleted)
		}
	}
}

const (
	maxSlug      = 63
	restoredSlug = "-restored"
)

// withoutTaken removes from a backup what other organizations have taken since, and what the region no longer has. It returns the affected slug,
// domains and reference id.
func withoutTaken(fork *state.State, o *state.Organization, now *state.View) (lost []string) {
	record := *o.Record()
	if _, taken := now.OrganizationBySlug(record.Slug); taken {
		lost, record.Slug = append(lost, record.Slug), directory.Cut(record.Slug, maxSlug-len(restoredSlug))+restoredSlug
	}
	record.Domains = slices.DeleteFunc(slices.Clone(record.Domains), func(domain string) bool {
		_, taken := now.OrganizationByDomain(domain)
		if taken {
			lost = append(lost, domain)
			state.Domains.Delete(o, &directory.Domain{Name: domain})
		}
		return taken
	})
	if _, taken := now.OrganizationByReferenceID(record.ReferenceID); taken {
		lost, record.ReferenceID = append(lost, record.ReferenceID), ""
	}
	if !now.Settings().HasPlan(record.Plan) {
		record.Plan = ""
	}
	fork.PutOrganization(&record)
	for _, connection := range slices.Collect(o.Connections()) {
		if _, taken := now.ConnectionByClient(connection.Issuer, connection.ClientID); taken {
			fork.DeleteConnection(o, connection)
		}
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if _, there := o.Connection(request.Connection); !there && request.State == directory.ConnectionRequestActive {
			state.ConnectionRequests.Delete(o, request)
		}
	}
	for _, grant := range slices.Collect(o.AllGrants()) {
		if grant.Team == "" && !now.HasRole(grant.Role) {
			fork.DropGrant(o, grant)
		}
	}
	if rules := usable(o.Rules().Settings(), side{o, now}); !rules.Same(o.Rules().Settings()) {
		rules.Version = fork.NextSeq()
		o.PutAccess(&rules)
	}
	return lost
}
