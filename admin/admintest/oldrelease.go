package admintest

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
)

// ReleaseLedger lets a test use today's services to build the data of an older release, before it raises the level. While the
// ledger is at that release's level, commands lose what the release did not store. At later levels, they are unchanged.
type ReleaseLedger struct{ *fsmtest.Ledger }

// Propose implements command.Proposer.
func (l ReleaseLedger) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	level := l.FSM.View().Level()
	if level <= levels.V0_42 {
		reduceToV042(&c)
	}
	if level <= levels.V0_41 {
		reduceToV041(&c)
	}
	if p, ok := c.Payload.(*command.PutConnectionRequest); ok && level <= levels.V0_19 {
		const listsFields = 1 << 27 // see directory.ConnectionRequestChoices.ListsFields
		p.Sets, p.ExpectProvider, p.Kept = nil, "", p.Kept&^listsFields
	}
	if level <= levels.V0_11 {
		c.ProtectOwners = false
		if p, ok := c.Payload.(*command.CreateKey); ok {
			p.SeparateOwners, p.Creators = false, nil
		}
	}
	return l.Ledger.Propose(ctx, c)
}

func reduceToV042(c *command.Command) {
	switch p := c.Payload.(type) {
	case *command.CreateOrganization:
		p.DeriveEmails = false
	case *command.ReportGoogleRun:
		p.Leaving, p.Findings[directory.FoundUnverifiedDomain] = nil, directory.GoogleFindings{}
	}
}

func reduceToV041(c *command.Command) {
	c.Address = ""
	switch p := c.Payload.(type) {
	case *command.ConnectGoogle:
		p.Administrator, p.Expires = "", 0
	case *command.BeginGoogleRun:
		p.Bindings, p.Questions, p.Settled, p.Removed = nil, nil, nil, nil
	case *command.ReportGoogleRun:
		p.Held, p.IsMassRemoval, p.Findings[directory.FoundMatched] = nil, false, directory.GoogleFindings{}
		p.Error, p.Administrator, p.Root = directory.GoogleError{}, "", directory.GoogleRoot{}
		for kind, found := range p.Findings {
			ids := slices.DeleteFunc(slices.Clone(found.IDs), func(id string) bool { return id == "" })
			p.Findings[kind] = directory.GoogleFindings{Count: found.Count, IDs: ids}
		}
	}
}
