package recovery

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"domicile/cluster/backup"
	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// findTombstone returns the tombstone of a deleted organization that has a saved copy. The organization can be specified
// by ID or by slug. If several deleted organizations had the same slug, the most recently deleted one is used.
func findTombstone(view *state.View, name string) (*directory.Tombstone, error) {
	exists := func(id directory.OrganizationID) bool {
		_, ok := view.Organization(id)
		return ok
	}
	id := directory.OrganizationID(name)
	for row := range view.RegionAuditRows() {
		if exists(id) || view.Tombstone(id).Deleted != 0 {
			break
		}
		if row.Event == directory.AuditOrganizationDeleted && row.Subject == name && !exists(row.Organization) {
			id = row.Organization
		}
	}
	_, slugExists := view.OrganizationBySlug(name)
	switch tombstone := view.Tombstone(id); {
	case exists(id) || slugExists && tombstone.Deleted == 0:
		return nil, directory.Errorf(directory.KindInvalid, "backup",
			"the organization has not been deleted; specify a backup to restore from")
	case tombstone.Deleted == 0:
		return nil, ledger.OrganizationNotFoundError(id)
	case tombstone.Copy == "":
		return nil, directory.Errorf(directory.KindConflict, "backup",
			"no copy was saved when the organization was deleted; specify a backup to restore from, or %s for its last state in the shipped log",
			backup.FormatTime((tombstone.Deleted - 1).UTC()))
	default:
		return tombstone, nil
	}
}

// restoreDeletedOrganization recreates a deleted organization from its saved copy, or from the backup if there is no
// copy. The data is written in parts. If the deadline passes before all parts are written, it records how many remain
// and returns a view without the organization.
func (r *recovery) restoreDeletedOrganization(
	ctx, readCtx context.Context, then orgView, now *state.View,
) (*state.View, error) {
	id := then.Record().ID
	if refusal := now.LatestMove(id).CheckWritable(); refusal != nil {
		return nil, refusal
	}
	tombstone := now.Tombstone(id)
	saved, ok, err := r.openCopy(readCtx, then, tombstone)
	if err != nil {
		return nil, err
	}
	r.extendDeadline()
	if ok {
		if err := checkSameOrigin(then.Organization, saved.Organization); err != nil {
			return nil, err
		}
		r.copy = tombstone.Copy
		fork, o := saved.region.ForkOrganization(saved.Organization)
		return r.recreateOrganization(ctx, fork, o, now)
	}
	if len(r.Parts) > 0 {
		return nil, directory.Errorf(directory.KindInvalid, "parts", "a deleted organization can only be restored in full")
	}
	if err := checkBackupUsable(then, now, tombstone); err != nil {
		return nil, err
	}
	r.WithoutUndo = true // A deleted organization has no current state to back up.
	fork, o := then.region.ForkOrganization(then.Organization)
	r.result.Doubts = applyTombstone(fork, o, tombstone, now)
	return r.recreateOrganization(ctx, fork, o, now)
}

// openCopy returns the saved copy of a deleted organization. The ok result is false if no copy was saved or the copy
// has expired. Any other failure is an error, because ignoring a copy that still exists would lose data.
func (r *recovery) openCopy(ctx context.Context, then orgView, t *directory.Tombstone) (saved orgView, ok bool, err error) {
	file, ok := r.service.Backups.ParseCopyName(t.Copy)
	if !ok {
		return orgView{}, false, nil
	}
	if saved = then; file.Name != r.result.Backup.Name {
		saved, err = r.service.readOrganization(ctx, source{Backup: file}, string(t.Organization))
	}
	switch kind := directory.KindOf(err); {
	case kind == directory.KindNotFound:
		return orgView{}, false, nil
	case kind == directory.KindConflict, err == nil && saved.region.Seq() < t.Frozen:
		return orgView{}, false, directory.Errorf(directory.KindConflict, "backup",
			"cannot read %s, the saved copy of the deleted organization. Try again, or move the file out of the backup location to restore from the backup alone", file.Name)
	}
	return saved, err == nil, err
}

// recreateOrganization writes a draft organization to the ledger in parts, and then creates the organization with a
// single command.
func (r *recovery) recreateOrganization(
	ctx context.Context, fork *state.State, o *state.Organization, now *state.View,
) (*state.View, error) {
	id := o.Record().ID
	lost := dropConflictingResources(fork, o, now)
	missing := dropMissingRolesAndPlan(fork, o, now)
	isRevoked := findRevokedCreators(fork, id, now)
	orphans := slices.DeleteFunc(slices.Collect(fork.KeysOf(id)), func(key *directory.Key) bool {
		return !slices.ContainsFunc(fork.CreatorsOf(key), isRevoked)
	})
	for _, key := range orphans {
		if !slices.Contains(r.ExtraIDs, string(key.ID)) {
			state.Keys.Delete(fork, key)
		}
	}
	fork.RevokeAuthors(id, isRevoked)
	for _, webhook := range slices.Collect(fork.WebhooksOf(id)) {
		next := *webhook
		next.WebhookProgress = events.MakeStale(webhook.WebhookProgress)
		state.Webhooks.Put(fork, &next)
	}
	draftView := fork.Publish()
	parts, now, err := r.stageArchive(ctx, orgView{Organization: o, region: draftView}, now)
	if err != nil || r.result.Remaining > 0 {
		return now, err
	}
	// Check the draft only now, because a large one takes several requests to stage.
	if err := draftView.CheckOrganization(o, state.WithoutLogRows); err != nil {
		return nil, err
	}
	here := directory.Cluster{Region: directory.Region{ID: now.Identity().Region}, ID: now.Identity().Cluster}
	arrive := &command.Arrive{
		Reason: directory.ArrivalRestored, From: here, Parts: parts, WithoutCopy: r.copy == "",
	}
	if now, err = r.commit(ctx, now, arrive); err != nil {
		return nil, err
	}
	r.result.Applied++
	for user := range o.AllUsers() {
		if user.Active {
			r.result.Gain++
		}
	}
	r.recordStep(api.RecoveryStep{
		Part: "settings", Change: changeRestore, ID: string(id), Name: o.Record().Slug,
		WidensAccess: true, Fields: []api.RecoveryField{
			{Field: "deleted", Current: "true", New: "false"},
			{Field: "active_users", Current: "0", New: strconv.Itoa(r.result.Gain)},
		},
	}, outcomeDone, "")
	for _, name := range lost {
		r.recordStep(api.RecoveryStep{Part: "settings", Change: changeRestore, ID: name, Name: name}, outcomeRefused,
			"another organization now uses this name")
	}
	for _, key := range orphans {
		step := api.RecoveryStep{
			Part: "credentials", Change: changeRestore, ID: string(key.ID), Name: key.Name,
			WidensAccess: true, Fields: []api.RecoveryField{
				{Field: "rights", New: strings.Join(key.Rights, ", ")},
			},
		}
		if slices.Contains(r.ExtraIDs, step.ID) {
			r.recordStep(step, outcomeDone, "")
		} else {
			r.recordStep(step, outcomeHeldBack,
				"the API key that created this item has been revoked")
		}
	}
	for _, name := range missing {
		r.recordStep(api.RecoveryStep{Part: "settings", Change: changeRestore, ID: name, Name: name}, outcomeSkipped,
			"this role or plan no longer exists in the region")
	}
	return now, nil
}

// checkSameOrigin returns an error if one organization is a test copy and the other is not. A test copy has the same
// IDs as its original, so their backups could be confused.
func checkSameOrigin(then, now *state.Organization) error {
	if then.IsTestCopy() != now.IsTestCopy() {
		return directory.Errorf(directory.KindConflict, "backup",
			"a test copy and its original organization cannot be restored from each other's backups; specify a newer backup")
	}
	return nil
}

const (
	maxSlug      = 63
	restoredSlug = "-restored"
)

// findUnusedSlug returns the first of slug-restored, slug-restored-2 and so on that no organization uses. It shortens the
// slug if the suffix does not fit.
func findUnusedSlug(view *state.View, slug string) string {
	suffix := restoredSlug
	for n := 2; ; n++ {
		candidate := slug[:min(len(slug), maxSlug-len(suffix))] + suffix
		if _, taken := view.OrganizationBySlug(candidate); !taken {
			return candidate
		}
		suffix = restoredSlug + "-" + strconv.Itoa(n)
	}
}

// dropConflictingResources removes any domains, reference ID and connections from a draft that other organizations now
// use. If the draft's slug is taken, it appends a suffix to the slug. It returns the conflicting values.
func dropConflictingResources(fork *state.State, o *state.Organization, now *state.View) (lost []string) {
	record := *o.Record()
	if _, taken := now.OrganizationBySlug(record.Slug); taken {
		lost, record.Slug = append(lost, record.Slug), findUnusedSlug(now, record.Slug)
	}
	record.Domains = slices.DeleteFunc(slices.Clone(record.Domains), func(domain string) bool {
		_, taken := now.OrganizationByDomain(domain)
		if taken {
			lost = append(lost, domain)
			state.Domains.Delete(o, &directory.Domain{Name: domain})
		}
		return taken
	})
	lost = append(lost, o.DropOrphanedSubdomains(&record)...)
	if _, taken := now.OrganizationByReferenceID(record.ReferenceID); taken {
		lost, record.ReferenceID = append(lost, record.ReferenceID), ""
	}
	fork.PutOrganization(&record)
	for _, connection := range slices.Collect(o.Connections()) {
		switch _, taken := now.ConnectionByClient(connection.Issuer, connection.ClientID); {
		case taken:
			lost = append(lost, connection.ClientID)
		case now.IsLegacyClaimTaken(connection):
			lost = append(lost, cmp.Or(connection.Legacy.EntityID, connection.Legacy.RedirectURI))
		case now.IsAssertionIssuerTaken(connection):
			kept := *connection
			lost, kept.IdentityAssertions = append(lost, connection.EffectiveAssertionIssuer()), false
			fork.PutConnection(o, &kept)
			continue
		default:
			continue
		}
		fork.DeleteConnection(o, connection)
		dropWaitingRequest(o, connection.ID)
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if _, ok := o.Connection(request.Connection); !ok && request.State == directory.ConnectionRequestActive {
			state.ConnectionRequests.Delete(o, request)
		}
	}
	return lost
}

// dropWaitingRequest removes the request that would otherwise create or enable a connection of a draft again.
func dropWaitingRequest(o *state.Organization, id directory.ConnectionID) {
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if request.Connection == id && request.State.IsEditable() {
			state.ConnectionRequests.Delete(o, request)
		}
	}
}

// dropMissingRolesAndPlan removes a draft's references to plans and roles that no longer exist in the region. It
// returns their names.
func dropMissingRolesAndPlan(fork *state.State, o *state.Organization, now *state.View) (missing []string) {
	if record := *o.Record(); !now.Settings().HasPlan(record.Plan) {
		missing, record.Plan = append(missing, record.Plan), ""
		fork.PutOrganization(&record)
	}
	settings := o.Rules().Settings()
	for _, mapping := range slices.Concat(settings.Auto.Roles, settings.Manual.Roles) {
		if !now.HasRole(mapping.Role) {
			missing = append(missing, string(mapping.Role))
		}
	}
	for _, grant := range slices.Collect(o.AllGrants()) {
		if grant.Team == "" && !now.HasRole(grant.Role) {
			missing = append(missing, string(grant.Role))
			fork.DropGrant(o, grant)
		}
	}
	if rules := dropInvalidMappings(o.Rules().Settings(), orgView{Organization: o, region: now}); !rules.Equivalent(o.Rules().Settings()) {
		rules.Version = fork.NextSeq()
		o.PutAccess(&rules)
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}
