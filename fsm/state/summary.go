package state

import (
	"iter"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Summary holds the facts by which the operator's lists and the leader's jobs select organizations. Summaries are
// adjacent in memory, so scanning them is much faster than visiting each organization. Each node derives them when it
// publishes a view, and they are not part of a snapshot.
type Summary struct {
	ID directory.OrganizationID
	// SearchText contains all spellings of the case-folded name, slug and domains, and the case-folded reference ID.
	// It depends on the node's Unicode tables, so no command may use it.
	SearchText         string
	SortName           string         // the SortKey of the name, which also depends on the Unicode tables
	Users              int            // number of active and deactivated users
	LastSync           directory.Time // see Organization.LastSyncRequestTime
	LastFailure        directory.Time // time of the last refused sign-in or failed sync request; 0 if there was none
	UnreportedFailures bool           // some failed sync requests have not been reported to the owners
	SyncRequested      bool           // a request for directory sync awaits review
	SyncContact        directory.SyncContact
	GoogleSync         *directory.GoogleSync // nil unless the organization is connected to Google Workspace
	SignInEnabled      bool                  // at least one connection is enabled
	CertificateExpires directory.Time        // see Organization.CertificateExpiry
	Plan               string                // name of the organization's plan; empty for the default plan

	requestStates uint32                  // one bit for each state that a connection request is in
	record        *directory.Organization // the record from which SearchText and SortName were built
}

// HasConnectionRequests reports whether the organization has any connection request.
func (s Summary) HasConnectionRequests() bool { return s.requestStates != 0 }

// HasConnectionRequestIn reports whether the organization has a connection request in the given state.
func (s Summary) HasConnectionRequestIn(state directory.ConnectionRequestState) bool {
	return s.requestStates&(1<<state) != 0
}

func lessSummary(a, b Summary) bool { return a.ID < b.ID }

// Summaries iterates over the summaries of all organizations in ID order.
func (v *View) Summaries() iter.Seq[Summary] { return v.summaries.All() }

// SelectOrganizations iterates in ID order over the organizations whose summary matches, starting at the given ID.
func (v *View) SelectOrganizations(from directory.OrganizationID, match func(Summary) bool) iter.Seq[*Organization] {
	return func(yield func(*Organization) bool) {
		for summary := range tree.FromFirst(v.summaries, func(s Summary) bool { return s.ID >= from }) {
			if !match(summary) {
				continue
			}
			if o, _ := v.Organization(summary.ID); !yield(o) {
				return
			}
		}
	}
}

// updateSummaries updates the summaries of the organizations that were written since the last Publish.
func (s *State) updateSummaries() {
	for id, o := range s.touched { // any order: each organization has its own summary
		old, _ := s.summaries.Get(Summary{ID: id})
		if next := o.summarize(old); next != old {
			tree.Set(&s.summaries, next)
		}
	}
}

// summarize returns the organization's summary. It reuses the texts of an earlier summary if possible.
func (o *Organization) summarize(old Summary) Summary {
	counts := o.SyncCounts()
	next := Summary{
		ID: o.record.ID, SearchText: old.SearchText, SortName: old.SortName, record: o.record,
		Users:              o.users.Len(),
		LastSync:           o.LastSyncRequestTime(),
		LastFailure:        max(counts.LastFailure, o.LastRefusalTime()),
		UnreportedFailures: counts.Failures > counts.Notified,
		SyncRequested:      o.record.SCIM == directory.SCIMRequested,
		SyncContact:        o.SyncContact(),
		Plan:               o.record.Plan,
		CertificateExpires: o.CertificateExpiry(),
	}
	next.GoogleSync, _ = o.GoogleSync()
	if o.record != old.record {
		next.SearchText, next.SortName = searchTextOf(o.record), SortKey(o.record.Name)
	}
	requests := ConnectionRequests.readOnlySet(&o.sets).rows
	for i := range requests.Len() { // An iterator would allocate memory for every write.
		request, _ := requests.GetAt(i)
		next.requestStates |= 1 << request.State
	}
	stored := connections.readOnlySet(&o.sets).rows
	for i := range stored.Len() {
		connection, _ := stored.GetAt(i)
		next.SignInEnabled = next.SignInEnabled || connection.Enabled
	}
	return next
}

// CertificateExpiry returns the first time at which an enabled SAML connection has only expired certificates, or 0 if there is no
// such connection.
func (o *Organization) CertificateExpiry() (first directory.Time) {
	stored := connections.readOnlySet(&o.sets).rows
	for i := range stored.Len() {
		if c, _ := stored.GetAt(i); c.Enabled && c.IsSAML() && (first == 0 || c.SAML.Expires < first) {
			first = c.SAML.Expires
		}
	}
	return first
}

func searchTextOf(org *directory.Organization) string {
	texts := append([]string{directory.Fold(org.Name), org.Slug}, org.Domains...)
	for i, text := range texts {
		texts[i] = directory.ExpandSpellings(text)
	}
	return strings.Join(append(texts, directory.Fold(org.ReferenceID)), "\t")
}

func (c *checker) checkSummaries(v *View) {
	for o := range v.Organizations() {
		summary, _ := v.summaries.Get(Summary{ID: o.record.ID})
		c.assert(summary == o.summarize(Summary{}), "organization %s has a missing or stale summary", o.record.ID)
	}
	c.assertCount("summaries", v.summaries.Len(), v.organizations.Len())
}
