package fsm

import "domicile/fsm/directory"

// A putRule holds the limit and the error formats for commands that create or replace one type of record.
type putRule struct {
	limit   int    // maximum number of records
	missing string // error format that takes the ID
	exists  string // error format that takes the ID
	tooMany string // error format that takes the limit
}

// check validates a command that creates or replaces a record. An expected version of 0 creates the record; any other
// version replaces it. The caller passes whether the record was found, its current version, and the number of existing
// records.
func (r putRule) check(id string, expected uint64, found bool, current uint64, count int) *directory.Error {
	switch {
	case found && expected == 0:
		return directory.Errorf(directory.KindConflict, "id", r.exists, id)
	case found:
		return checkVersion(expected, current)
	case expected != 0:
		return directory.Errorf(directory.KindNotFound, "", r.missing, id)
	case count >= r.limit:
		return directory.Errorf(directory.KindTooLarge, "", r.tooMany, r.limit)
	}
	return nil
}
