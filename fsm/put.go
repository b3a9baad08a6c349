package fsm

import "domicile/fsm/directory"

// putRule checks a command that creates a record, or replaces the version of it that the command expects.
type putRule struct {
	most    int    // records
	missing string // the refusal, with the id
	exists  string // the refusal, with the id
	tooMany string // the refusal, with most
}

// check refuses a put. A command that expects version 0 creates the record. If the record is there (had), it has the version present.
func (r putRule) check(id string, expected uint64, had bool, present uint64, count int) *directory.Error {
	switch {
	case had && expected == 0:
		return directory.Errorf(directory.KindConflict, "id", r.exists, id)
	case had:
		return stale(expected, present)
	case expected != 0:
		return directory.Errorf(directory.KindNotFound, "", r.missing, id)
	case count >= r.most:
		return directory.Errorf(directory.KindTooLarge, "", r.tooMany, r.most)
	}
	return nil
}
