package googlesync

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/scim"
)

const (
	// membersPerRequest stays below the limit on the operations of a PATCH.
	membersPerRequest = 1000
	// maxRejected limits the fingerprints in a report. Further rejected writes are repeated by every run.
	maxRejected = 1000
)

var (
	errNotWritten = errors.New("the ledger is unavailable")
	// errSkipped means that a step no longer applies. The next run compares again.
	errSkipped = errors.New("the step was skipped")
)

// writer makes the SCIM requests of one plan. They name users by SCIM ID, because a user's own ID can be another user's SCIM ID.
type writer struct {
	*run
	users       map[string]*directory.User
	provisioned map[string]string // the SCIM IDs of the users and groups that this plan has created or taken over as active, by Google's ID
}

// apply continues after a step that is rejected, and stops if the ledger is unavailable.
func (r *run) apply(ctx context.Context, p *plan) error {
	steps := r.dropRepeatedSteps(p.steps)
	if len(steps)+len(p.marks)+len(p.bindings)+len(p.questions)+len(p.settled) == 0 {
		return nil
	}
	if err := r.begin(ctx, p); err != nil {
		return err
	}
	if p.isForSignIn { // Sign-ins keep working when memory is low.
		r.actor = r.actor.ExemptFromRoomCheck()
	}
	w := writer{r, p.bound, map[string]string{}}
	var refusedGrowth error
	for _, s := range steps {
		err := w.write(ctx, &s)
		if err == nil {
			if s.kind != directory.GoogleUpdateUser || s.name == "" {
				r.report.Applied[s.kind] += s.count()
			}
			continue
		}
		switch status := scim.ToError(err).Status; {
		case errors.Is(err, errSkipped), directory.KindOf(err) == directory.KindStale,
			status == http.StatusNotFound, status == http.StatusPreconditionFailed:
		case status == http.StatusUnauthorized:
			return errSuperseded
		case scim.IsRefusedGrowth(err): // The later steps may deactivate leavers.
			refusedGrowth = errors.Join(errNotWritten, err)
		case status >= http.StatusInternalServerError || status == http.StatusTooManyRequests:
			return errors.Join(errNotWritten, err)
		case s.kind == directory.GoogleSuspendUser:
			r.findings.add(directory.FoundSuspended, string(s.user.ID), r.subjectOf(s.id))
		default:
			r.addRejection(&s)
		}
	}
	return refusedGrowth
}

// dropRepeatedSteps drops the steps that an earlier run had rejected, and the memberships that depend on them.
func (r *run) dropRepeatedSteps(steps []step) (kept []step) {
	if len(r.rejected) == 0 {
		return steps
	}
	lacking := make(map[string]bool)
	for _, s := range steps {
		if s.kind == directory.GoogleAddMember {
			if s.members = slices.DeleteFunc(s.members, func(id string) bool { return lacking[id] }); lacking[s.id] || len(s.members) == 0 {
				continue
			}
		}
		if !r.rejected[r.fingerprint(&s)] {
			kept = append(kept, s)
			continue
		}
		r.addRejection(&s)
		lacking[s.id] = s.kind == directory.GoogleCreateUser || s.kind == directory.GoogleCreateGroup
	}
	return kept
}

// fingerprint changes with everything that could make a rejected step succeed.
func (r *run) fingerprint(s *step) string {
	hash := sha256.New()
	fmt.Fprintf(hash, "%s %d %q %q %q %d", r.sync.Organization, s.kind, s.id, s.name, s.members, r.o.Record().Version)
	if s.user != nil {
		fmt.Fprint(hash, " user ", s.user.Version)
	}
	if s.group != nil {
		fmt.Fprint(hash, " group ", s.group.Version)
	}
	if s.account != nil {
		hash.Write(newUserBody(s.account))
		if holder, ok := r.o.UserByName(directory.Fold(s.account.PrimaryEmail)); ok {
			fmt.Fprint(hash, " holder ", holder.Version)
		}
	}
	return hex.EncodeToString(hash.Sum(nil)[:8])
}

// addRejection never keeps a step that takes access away from being repeated.
func (r *run) addRejection(s *step) {
	switch {
	case s.user != nil:
		r.findings.add(directory.FoundRejected, string(s.user.ID), r.subjectOf(s.id))
	case s.account != nil:
		r.findings.add(directory.FoundRejected, "", r.subjectOf(s.id))
	default:
		name := cmp.Or(s.name, cmp.Or(s.group, new(directory.Group)).DisplayName, s.id)
		r.findings.add(directory.FoundRejected, "", directory.GoogleSubject{GroupName: directory.Truncate(name, maxGroupName)})
	}
	if slices.Contains(removalKinds, s.kind) {
		r.report.Failure = directory.GoogleNotWritten
	} else if fingerprint := r.fingerprint(s); len(r.report.Rejected) < maxRejected {
		r.report.Rejected, r.rejected[fingerprint] = append(r.report.Rejected, fingerprint), true
	}
}

var removalKinds = []directory.GoogleChange{
	directory.GoogleDeactivateUser, directory.GoogleDeleteUser, directory.GoogleDeleteGroup, directory.GoogleRemoveMember,
}

func (w writer) write(ctx context.Context, s *step) error {
	switch s.kind {
	case directory.GoogleCreateUser:
		return w.create(ctx, scim.Users, s.id, newUserBody(s.account))
	case directory.GoogleTakeOverUser:
		return w.adopt(ctx, s, true)
	case directory.GoogleUpdateUser:
		profile := profileOf(s.account)
		if s.user.Email() == directory.Fold(s.account.PrimaryEmail) { // An earlier identity provider may have added aliases.
			delete(profile, "emails")
		}
		if s.name != "" {
			profile["userName"] = s.name
		}
		return w.patch(ctx, scim.Users, w.o.SCIMID(s.user.ID), replaceBody(profile), scim.Conditions{})
	case directory.GoogleReactivateUser:
		return w.reactivate(ctx, s)
	case directory.GoogleSuspendUser, directory.GoogleDeactivateUser:
		if !w.isTakenOver(s.user, s.id) {
			return w.adopt(ctx, s, false)
		}
		return w.patch(ctx, scim.Users, w.o.SCIMID(s.user.ID), replaceBody(object{"active": false}), scim.Conditions{})
	case directory.GoogleDeleteUser:
		return release(w.SCIM.Delete(ctx, w.actor, scim.Users, w.o.SCIMID(s.user.ID), scim.Conditions{}))
	case directory.GoogleCreateGroup:
		return w.create(ctx, scim.Groups, s.id, newGroupBody(s.id, s.name))
	case directory.GoogleRenameGroup:
		return w.patch(ctx, scim.Groups, string(s.group.ID), replaceBody(object{"displayName": s.name}), scim.Conditions{})
	case directory.GoogleDeleteGroup:
		return release(w.SCIM.Delete(ctx, w.actor, scim.Groups, string(s.group.ID), scim.Conditions{}))
	case directory.GoogleAddMember:
		return w.changeMembers(ctx, s, addMembersBody)
	}
	return w.changeMembers(ctx, s, removeMembersBody)
}

func release(response scim.Response, err error) error {
	response.Release()
	return err
}

func (w writer) create(ctx context.Context, kind scim.Kind, id string, body []byte) error {
	response, err := w.SCIM.Create(ctx, w.actor, kind, body, scim.Query{})
	if err == nil {
		w.provisioned[id] = path.Base(response.Location)
	}
	return release(response, err)
}

func (w writer) patch(ctx context.Context, kind scim.Kind, id string, body []byte, c scim.Conditions) error {
	c.Prefer = "return=minimal"
	return release(w.SCIM.Patch(ctx, w.actor, kind, id, body, scim.Query{}, c))
}

func (w writer) adopt(ctx context.Context, s *step, active bool) error {
	w.hasAdopted = true
	err := release(w.SCIM.Adopt(ctx, w.actor, s.user, s.id, active))
	if err == nil && active {
		w.provisioned[s.id] = w.o.SCIMID(s.user.ID)
	}
	return err
}

// reactivate asks Google again, because the list may be minutes old. It fails if anyone else has changed the user since the plan.
func (w writer) reactivate(ctx context.Context, s *step) error {
	if account, err := w.client.User(ctx, s.id); err != nil || !account.IsActive() {
		if err != nil && !errors.Is(err, google.ErrNotFound) {
			w.markPartial(err)
		}
		return errSkipped
	}
	if !w.isTakenOver(s.user, s.id) {
		return w.adopt(ctx, s, true)
	}
	return w.patch(ctx, scim.Users, w.o.SCIMID(s.user.ID), replaceBody(object{"active": true}), scim.IfVersion(s.user.Version))
}

// changeMembers leaves out the users and groups whose creation or takeover has failed. SCIM would reject them, and later runs would
// not repeat the step.
func (w writer) changeMembers(ctx context.Context, s *step, body func([]string) []byte) error {
	group := w.provisioned[s.id]
	if s.group != nil {
		group = string(s.group.ID)
	}
	var members []string
	for _, id := range s.members {
		if user := w.users[id]; user != nil && user.Source == directory.SourceSCIM {
			members = append(members, w.o.SCIMID(user.ID))
		} else if w.provisioned[id] != "" {
			members = append(members, w.provisioned[id])
		}
	}
	if group == "" || len(members) == 0 {
		return errSkipped
	}
	for batch := range slices.Chunk(members, membersPerRequest) {
		if err := w.patch(ctx, scim.Groups, group, body(batch), scim.Conditions{}); err != nil {
			return err
		}
	}
	s.members = members // The report counts only these.
	return nil
}
