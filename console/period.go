package console

import (
	"time"

	"domicile/text"
)

// periodField is the input for one end of a log's period. It is rendered in UTC, and console.js converts it to the
// browser's time zone.
type periodField struct {
	Name  string // "since" or "until"
	Type  string // "date" if the bound is at midnight, and "datetime-local" otherwise
	Value string
	Exact string // the bound in RFC 3339 format; empty if there is none
}

// newPeriodField returns the input for a query parameter, which may be a date or a time.
func newPeriodField(name, value string) periodField {
	parse, daysBack := text.ParsePeriodStart, 0
	if name == "until" { // the bound is exclusive, but the input shows the last day
		parse, daysBack = text.ParsePeriodEnd, 1
	}
	exact, _ := parse(value) // the operation reports invalid values
	at, err := time.Parse(time.RFC3339, exact)
	switch {
	case err != nil:
		return periodField{Name: name, Type: "date"}
	case at.Equal(at.Truncate(24 * time.Hour)):
		return periodField{name, "date", at.AddDate(0, 0, -daysBack).Format(time.DateOnly), exact}
	}
	return periodField{name, "datetime-local", at.Format("2006-01-02T15:04:05"), exact}
}
