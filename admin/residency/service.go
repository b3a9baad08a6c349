package residency

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"domicile/admin/backup"
	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// Nodes are those of the region.
type Nodes interface {
	// Survey lists the nodes of the region as the node that is asked knows them, each with its state.
	Survey(ctx context.Context) []directory.Member
	// Describe returns a member's api.NodeReport as JSON, with some of its destinations from a position on; none: that was the end.
	Describe(ctx context.Context, member directory.Member, from int) ([]byte, error)
	// Sign makes a text a statement of this node, see seal.Statement.
	Sign(text []byte) ([]byte, error)
}

// Service is safe for concurrent use. Its errors are *directory.Error.
type Service struct {
	ledger.Ledger
	Nodes   Nodes
	Keyring *seal.Keyring
	Region  directory.Region
	Backups *backup.Store // nil: the region keeps none
}

// Operations lists the API operations that the service runs.
func (s *Service) Operations() []api.Bound {
	do := api.Do
	return []api.Bound{api.Bind(do.GetResidency, s.report), api.Bind(do.SaveResidency, s.save), api.Bind(do.GetKeyring, s.keyring), api.Bind(do.Reseal, s.reseal)}
}

// transfers are the events of the region's audit log that record a transfer of data.
var transfers = []string{"backup.taken", "archive.taken", "archive.copied", directory.AuditOrganizationMoved, "organization.arrived", "organization.copied"}

// patience is how long the nodes and the backup store have to answer for a report.
const patience = 8 * time.Second

func (s *Service) report(ctx context.Context, _ api.At, _ api.None) (api.Residency, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Residency{}, err
	}
	r := api.Residency{Region: s.Region.ID, Name: s.Region.Name, Cluster: view.Identity().Cluster, Organizations: view.OrganizationCount(), Nodes: s.nodes(ctx)}
	kept := s.backups(ctx)
	r.At, r.Backups, r.Keyring = time.Now().UTC(), kept.list, usage(view, r.Nodes, kept)
	for key := range view.KeysOf("") {
		if !key.Expired(view.At()) {
			r.Administrators = append(r.Administrators, api.RegionAdmin{
				ID: string(key.ID), Name: key.Name, Rights: key.EffectiveRights(), LastUsed: key.LastUsed.UTCOrNil(), LastIP: key.LastIP,
				Organizations: collections.Map(key.Organizations, func(id directory.OrganizationID) string { return string(id) }),
			})
		}
	}
	for row := range view.RegionAudit() {
		if slices.Contains(transfers, row.Event) && row.Actor != "jobs" {
			r.Transfers = append(r.Transfers, api.Transfer{At: row.At.UTC(), Actor: row.Actor, Event: row.Event, Subject: row.Subject, Cluster: row.Detail})
		}
	}
	return r, nil
}

func (s *Service) nodes(ctx context.Context) []api.NodeReport {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	members := s.Nodes.Survey(ctx)
	reports := make([]api.NodeReport, len(members))
	var asked sync.WaitGroup
	for i, member := range members {
		asked.Go(func() {
			report, err := s.node(ctx, member)
			if err != nil {
				report = api.NodeReport{Problem: "it does not answer, or runs an older release"}
			}
			report.Node, report.Address = member.Node, member.Address
			reports[i] = report
		})
	}
	asked.Wait()
	return reports
}

func (s *Service) node(ctx context.Context, member directory.Member) (api.NodeReport, error) {
	var called []api.Called
	for {
		var page api.NodeReport
		text, err := s.Nodes.Describe(ctx, member, len(called))
		if err == nil {
			err = json.Unmarshal(text, &page)
		}
		if err != nil || len(page.Called) == 0 {
			page.Called = called
			return page, err
		}
		called = append(called, page.Called...)
	}
}
