package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// The functions in this file define how records are encoded in snapshots. As with commands, new fields may only be
// appended.

func organizationFields(f wire.Fields, d *Organization) {
	o := d.record
	wire.Text(f, &o.ID)
	wire.Uint(f, &d.next)
	wire.Text(f, &o.Slug)
	wire.Text(f, &o.Name)
	wire.TextList(f, &o.Domains)
	wire.Text(f, &o.RootEmail)
	wire.Text(f, &o.Profile)
	wire.Int(f, &o.Created)
	wire.Int(f, &o.Modified)
	wire.Uint(f, &o.Version)
	wire.Uint(f, &o.SCIM)
	f.Bool(&o.SCIMPaused)
	wire.Text(f, &o.Principal)
	wire.Uint(f, &o.DeletePolicy)
	f.Bool(&o.SingleToken)
	wire.Text(f, &o.Plan)
	wire.Uint(f, &d.schemasVersion)
	record.SyncCounts(f, &d.sync.counts)
	f.Later(levels.V0_2, func(f wire.Fields) {
		wire.Int(f, &o.SignIn.SessionLifetime)
		wire.Int(f, &o.SignIn.SessionIdle)
		f.Bool(&o.SignIn.RequireSSO)
		wire.TextList(f, &o.BreakGlass)
		f.Bool(&o.Phone.MayChange)
		f.Bool(&o.Phone.MustConfirm)
		f.Later(levels.V0_5, func(f wire.Fields) {
			wire.List(f, &o.RootMoves, record.RootEmailChange)
			wire.Int(f, &o.SCIMSince)
			wire.Text(f, &o.SCIMNote)
			f.Later(levels.V0_5, func(f wire.Fields) {
				f.Bool(&o.Suspended)
				record.EventPosition(f, &d.feed.droppedUpTo)
				f.Later(levels.V0_11, func(f wire.Fields) {
					wire.Int(f, &d.sync.counts.Dropped)
					record.LaterOrganizationFields(f, &o.OrganizationFields, &d.neverConnected, &o.RolesUnchecked)
				})
			})
		})
	})
}

// groupFields reads or writes a group. When reading, it clones the strings. Otherwise they would keep the whole frame
// in memory, including a potentially long member list.
func groupFields(f wire.Fields, g *groupFrame) {
	wire.Text(f, &g.ID)
	wire.Uint(f, &g.Number)
	wire.Uint(f, &g.Source)
	wire.Text(f, &g.DisplayName)
	wire.Text(f, &g.DisplayNameKey)
	wire.Text(f, &g.ExternalID)
	wire.Text(f, &g.Attributes)
	wire.Int(f, &g.Created)
	wire.Int(f, &g.Modified)
	wire.Uint(f, &g.Version)
	wire.DeltaList(f, &g.members)
	f.Later(levels.V0_5, func(f wire.Fields) {
		wire.Text(f, &g.Former)
		wire.UintList(f, &g.since)
		f.Later(levels.V0_19, func(f wire.Fields) { wire.Text(f, &g.Connection) })
	})
	if f.IsReading() {
		g.ID = directory.ResourceID(strings.Clone(string(g.ID)))
		g.Connection = directory.ConnectionID(strings.Clone(string(g.Connection)))
		for _, text := range []*string{&g.DisplayName, &g.DisplayNameKey, &g.ExternalID, &g.Attributes, (*string)(&g.Former)} {
			*text = strings.Clone(*text)
		}
	}
}

// groupFrame is the snapshot form of a group and its sorted members.
type groupFrame struct {
	directory.Group
	members []directory.Number
	since   []uint32 // start of each membership in Unix seconds; nil if all are unknown
}

func newGroupFrame(o *Organization, group *directory.Group) *groupFrame {
	frame := &groupFrame{Group: *group, members: slices.Collect(o.MembersOf(group.Number))}
	for i, member := range frame.members {
		row, _ := o.memberGroups.Get(memberGroup{member: member, group: group.Number})
		if row.since != 0 && frame.since == nil {
			frame.since = make([]uint32, len(frame.members))
		}
		if frame.since != nil {
			frame.since[i] = row.since
		}
	}
	return frame
}

func (g *groupFrame) memberJoinTime(i int) uint32 {
	if i >= len(g.since) {
		return 0
	}
	return g.since[i]
}
