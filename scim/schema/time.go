package schema

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// looseDateTime matches the variants of xsd:dateTime that clients send. The time may be missing, and the zone offset
// may lack its colon. The offset may also start with a space, because a "+" in a query string is decoded as a space.
var looseDateTime = regexp.MustCompile(`^(-?\d{4,6})-(\d\d)-(\d\d)` +
	`(?:[Tt ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?)?` +
	`(?:([Zz])|([-+ ])(\d\d)(?::?(\d\d))?)?$`)

// xsdDateTime matches xsd:dateTime as defined by XML Schema. The zone is optional.
var xsdDateTime = regexp.MustCompile(`^-?\d{4,6}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(Z|[-+]\d\d:\d\d)?$`)

// FormatTime returns the canonical form of a dateTime, for use in storage and responses. That form has a date, a time
// and a time zone. The arguments are the original text and the result of ParseTime. isExact reports whether the text
// was already a valid xsd:dateTime.
func FormatTime(text string, at time.Time) (canonical string, isExact bool) {
	form := xsdDateTime.FindStringSubmatch(text)
	at = at.UTC()
	if form != nil && form[1] != "" || at.Year() < 0 || at.Year() > 9999 { // RFC 3339 can represent only the years 0 to 9999
		return text, form != nil
	}
	return at.Format(time.RFC3339Nano), form != nil
}

// ParseTime parses a dateTime (RFC 7643 §2.3.5). A missing zone defaults to UTC, and a missing time defaults to
// midnight.
func ParseTime(text string) (at time.Time, ok bool) {
	if at, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return at, true
	}
	part := looseDateTime.FindStringSubmatch(strings.TrimSpace(text))
	if part == nil {
		return time.Time{}, false
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(part[i]) // cannot fail on digits; an empty part yields 0
		return n
	}
	year := number(1)
	month := number(2)
	day := number(3)
	hour := number(4)
	minute := number(5)
	second := number(6)
	nanos, _ := strconv.Atoi((part[7] + "000000000")[:9])
	midnight := hour == 24 && minute == 0 && second == 0 && nanos == 0 // 24:00:00 is the start of the next day
	if hour > 23 && !midnight || minute > 59 || second > 59 || number(10) > 14 || number(11) > 59 {
		return time.Time{}, false
	}
	offset := number(10)*3600 + number(11)*60
	if part[9] == "-" {
		offset = -offset
	}
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if date.Month() != time.Month(month) || date.Day() != day {
		return time.Time{}, false
	}
	return time.Date(year, time.Month(month), day, hour, minute, second-offset, nanos, time.UTC), true
}
