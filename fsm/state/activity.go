package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

var (
	// dailyActivity holds a record for each recent day on which an organization had any activity.
	dailyActivity = declareTable(table[*directory.DailyActivity]{
		frame: frameDailyActivity, fields: record.DailyActivity,
		order:        func(a, b *directory.DailyActivity) bool { return a.Day < b.Day },
		expiry:       (*directory.DailyActivity).Expires,
		isRetention:  true,
		organization: func(a *directory.DailyActivity) directory.OrganizationID { return a.Organization },

		nothingToErase: "The table contains only counts.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
	// activityStart holds the time at which counting began, which tells a day without activity from a day without data.
	// From v0.19 on, each organization has exactly one record.
	activityStart = declareTable(table[*directory.Time]{
		frame: frameActivityStart, fields: func(f wire.Fields, at *directory.Time) { wire.Int(f, at) },
		order: func(_, _ *directory.Time) bool { return false },

		nothingToErase: "The table contains only a timestamp.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
)

// ActivityStart returns the time since which the organization's activity has been counted. It reports false before
// v0.19.
func (o *Organization) ActivityStart() (directory.Time, bool) {
	if start, ok := activityStart.first(o); ok {
		return *start, true
	}
	return 0, false
}

// ActivityOn returns the organization's counts for a day. See directory.Time.DaysSinceEpoch.
func (o *Organization) ActivityOn(day int64) (counts [directory.NumActivities]uint64) {
	if stored, ok := dailyActivity.get(o, &directory.DailyActivity{Day: day}); ok {
		return stored.Counts
	}
	return counts
}

// StartCountingActivity begins to count an organization's activity. It does nothing if the organization has
// arrived with its own counts.
func (s *State) StartCountingActivity(o *Organization) {
	if _, started := o.ActivityStart(); !started {
		activityStart.Put(o, new(s.at))
	}
}

// CountActivity adds n events that happened at the given time. It ignores days that have expired or precede ActivityStart.
func (s *State) CountActivity(o *Organization, kind directory.Activity, at directory.Time, n uint64) {
	start, started := o.ActivityStart()
	if !started || at.DaysSinceEpoch() < start.DaysSinceEpoch() {
		return
	}
	next := &directory.DailyActivity{Organization: o.record.ID, Day: at.DaysSinceEpoch()}
	if s.at >= next.Expires() {
		return
	}
	if stored, ok := dailyActivity.get(o, next); ok {
		next.Counts = stored.Counts
	}
	next.Counts[kind] += n
	dailyActivity.Put(o, next)
}
