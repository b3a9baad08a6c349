package text

import (
	"math"
	"regexp"
	"strings"
	"time"

	"domicile/internal/message"
)

// units are further names of duration units, each as a multiple of a unit that the standard library knows. A day has 24 hours and a week 7
// days.
var units = map[string]struct {
	times time.Duration
	unit  string
}{
	"sec": {1, "s"}, "secs": {1, "s"}, "second": {1, "s"}, "seconds": {1, "s"},
	"min": {1, "m"}, "mins": {1, "m"}, "minute": {1, "m"}, "minutes": {1, "m"},
	"hr": {1, "h"}, "hrs": {1, "h"}, "hour": {1, "h"}, "hours": {1, "h"},
	"d": {24, "h"}, "day": {24, "h"}, "days": {24, "h"},
	"w": {7 * 24, "h"}, "week": {7 * 24, "h"}, "weeks": {7 * 24, "h"},
}

// durationPart matches a number and its unit at the beginning of a text, and the separator after them.
var durationPart = regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?([A-Za-zµμ]+)(?:,? (?:and )?)?`)

// maxDuration is how long a duration may be written, in bytes.
const maxDuration = 100

// Duration reads a duration: 90m, 1w12h, 30 days, 1 day and 12 hours. One without a unit, or in months or years, is ambiguous and
// refused.
func Duration(text string) (time.Duration, error) {
	typed, _ := Name(text)
	if d, err := time.ParseDuration(typed); err == nil {
		return d, nil
	}
	bad := message.Errorf("%q is no duration; write it like 90m, 12h, 365d or 2w", short(typed))
	if typed == "" || len(typed) > maxDuration {
		return 0, bad
	}
	var sum time.Duration
	for rest := typed; rest != ""; {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, bad
		}
		unit, factor := part[2], time.Duration(1)
		if unit != "M" { // which may be months
			unit = strings.ToLower(unit)
		}
		if known, ok := units[unit]; ok {
			unit, factor = known.unit, known.times
		}
		d, err := time.ParseDuration(part[1] + unit)
		if err != nil || d > (math.MaxInt64-sum)/factor {
			return 0, bad
		}
		sum, rest = sum+d*factor, rest[len(part[0]):]
	}
	return sum, nil
}

// moments are the accepted formats of times, and days those of dates. Formats in which month and day are ambiguous are left out.
var (
	moments = []string{"2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02 15:04", "2006-01-02 15:04:05", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00", "2006-01-02T15:04Z07:00", "2006-01-02 15:04 UTC"}
	days    = []string{"2006-1-2", "2006/1/2", "2.1.2006", "2 Jan 2006", "2 January 2006", "Jan 2, 2006", "January 2, 2006", "20060102"}
)

// Day reads a day, and returns when it begins in UTC.
func Day(text string) (time.Time, error) {
	typed, _ := Name(text)
	for _, layout := range days {
		if day, err := time.Parse(layout, typed); err == nil {
			return day, nil
		}
	}
	return time.Time{}, message.Errorf("%q is no day; write it like 2030-01-31", short(typed))
}

// Moment reads a time; one without a zone is in UTC. A day means its end: "until 31 January" includes that day.
func Moment(text string) (time.Time, error) { return momentOf(text, 1) }

// Since reads when a period begins: at a time, or with a day.
func Since(text string) (string, error) { return period(text, 0) }

// Until reads when a period ends: at a time, or with a day.
func Until(text string) (string, error) { return period(text, 1) }

func period(text string, days int) (string, error) {
	if bare(text) == "" {
		return "", nil
	}
	at, err := momentOf(text, days)
	if err != nil {
		return "", err
	}
	return at.UTC().Format(time.RFC3339Nano), nil
}

// momentOf reads a time. A day means its beginning, plus the given number of days.
func momentOf(text string, later int) (time.Time, error) {
	typed, _ := Name(text)
	if at, err := time.Parse(time.RFC3339, typed); err == nil {
		return at, nil
	}
	for _, layout := range moments {
		if at, err := time.Parse(layout, typed); err == nil {
			return at, nil
		}
	}
	if day, err := Day(typed); err == nil {
		return day.AddDate(0, 0, later), nil
	}
	return time.Time{}, message.Errorf("%q is no time; write it like 2030-01-31 or 2030-01-31T12:00:00Z", short(typed))
}
