package fsm

import "domicile/fsm/directory"

// putRule checks a command that creates a record, or replaces the version of it that the command expects.
type putRule struct {
	limit   int    // records
	missing string // the refusal, with the id
	exists  string // the refusal, with the id
	tooMany string // the refusal, with most
}

// check refuses a put. A command that expects version 0 creates the record. If the record is there (had), it has the version present.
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
