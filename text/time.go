package text

import (
	"math"
	"regexp"
	"strings"
	"time"

	"domicile/internal/message"
)

// units defines the duration units that time.ParseDuration lacks, as multiples of the units it supports. A day is 24
// hours, and a week is 7 days.
var units = map[string]struct {
	factor time.Duration
	unit   string
}{
	"sec": {1, "s"}, "secs": {1, "s"}, "second": {1, "s"}, "seconds": {1, "s"},
	"min": {1, "m"}, "mins": {1, "m"}, "minute": {1, "m"}, "minutes": {1, "m"},
	"hr": {1, "h"}, "hrs": {1, "h"}, "hour": {1, "h"}, "hours": {1, "h"},
	"d": {24, "h"}, "day": {24, "h"}, "days": {24, "h"},
	"w": {7 * 24, "h"}, "week": {7 * 24, "h"}, "weeks": {7 * 24, "h"},
}

// durationPart matches a leading number with its unit, and the separator that follows.
var durationPart = regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?([A-Za-zµμ]+)(?:,? (?:and )?)?`)

// maxDurationLen is the maximum length of a duration string, in bytes.
const maxDurationLen = 100

// ParseDuration parses a duration such as "90m", "1w12h", "30 days" or "1 day and 12 hours". It rejects months, years
// and numbers without a unit, because they are ambiguous.
func ParseDuration(text string) (time.Duration, error) {
	input, _ := ParseName(text)
	if d, err := time.ParseDuration(input); err == nil {
		return d, nil
	}
	errInvalid := message.Errorf("%q is not a duration; use a format like 90m, 12h, 365d or 2w", truncate(input))
	if input == "" || len(input) > maxDurationLen {
		return 0, errInvalid
	}
	var sum time.Duration
	for rest := input; rest != ""; {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, errInvalid
		}
		unit, factor := part[2], time.Duration(1)
		if unit != "M" { // "M" could mean months, so it is not treated as minutes
			unit = strings.ToLower(unit)
		}
		if known, ok := units[unit]; ok {
			unit, factor = known.unit, known.factor
		}
		d, err := time.ParseDuration(part[1] + unit)
		if err != nil || d > (math.MaxInt64-sum)/factor {
			return 0, errInvalid
		}
		sum, rest = sum+d*factor, rest[len(part[0]):]
	}
	return sum, nil
}

// timeLayouts and dateLayouts are the accepted formats for times and dates. Formats in which the month and day could be
// confused are omitted.
var (
	timeLayouts = []string{
		"2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02 15:04", "2006-01-02 15:04:05",
		"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00", "2006-01-02T15:04Z07:00", "2006-01-02 15:04 UTC",
	}
	dateLayouts = []string{
		"2006-1-2", "2006/1/2", "2.1.2006", "2 Jan 2006", "2 January 2006", "Jan 2, 2006", "January 2, 2006", "20060102",
	}
)

// ParseDate parses a date and returns the start of that day in UTC.
func ParseDate(text string) (time.Time, error) {
	input, _ := ParseName(text)
	for _, layout := range dateLayouts {
		if day, err := time.Parse(layout, input); err == nil {
			return day, nil
		}
	}
	return time.Time{}, message.Errorf("%q is not a date; use a format like 2030-01-31", truncate(input))
}

// ParseTime parses a time or a date. The time zone defaults to UTC. A date means the end of that day, so "until January
// 31" includes January 31.
func ParseTime(text string) (time.Time, error) { return parseTimeOrDate(text, 1) }

// ParsePeriodStart parses the start of a period and returns it in RFC 3339 format. A date means the start of that day.
func ParsePeriodStart(text string) (string, error) { return parsePeriodBound(text, 0) }

// ParsePeriodEnd parses the end of a period and returns it in RFC 3339 format. A date means the end of that day.
func ParsePeriodEnd(text string) (string, error) { return parsePeriodBound(text, 1) }

func parsePeriodBound(text string, offsetDays int) (string, error) {
	if trimInput(text) == "" {
		return "", nil
	}
	at, err := parseTimeOrDate(text, offsetDays)
	if err != nil {
		return "", err
	}
	return at.UTC().Format(time.RFC3339Nano), nil
}

// parseTimeOrDate parses a time or a date. For a date, it adds offsetDays and returns the start of the resulting day.
func parseTimeOrDate(text string, offsetDays int) (time.Time, error) {
	input, _ := ParseName(text)
	if at, err := time.Parse(time.RFC3339, input); err == nil {
		return at, nil
	}
	for _, layout := range timeLayouts {
		if at, err := time.Parse(layout, input); err == nil {
			return at, nil
		}
	}
	if day, err := ParseDate(input); err == nil {
		return day.AddDate(0, 0, offsetDays), nil
	}
	return time.Time{}, message.Errorf("%q is not a date or time; use a format like 2030-01-31 or 2030-01-31T12:00:00Z",
		truncate(input))
}
