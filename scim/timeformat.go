package scim

import (
	"strconv"

	"domicile/fsm/directory"
)

func appendUint(out []byte, n uint64) []byte { return strconv.AppendUint(out, n, 10) }

const (
	// timeLength is the number of bytes that appendTime appends.
	timeLength = len("2026-01-31T12:00:00.000Z")
	// maxTime is the end of the year 9999. The leader's timestamps lie between the Unix epoch and maxTime.
	maxTime directory.Time = 253402300799999999
)

// renderedMillis returns the time that a response shows for t, in Unix milliseconds.
func renderedMillis(t directory.Time) int64 { return int64(min(max(t, 0), maxTime)) / 1000 }

// appendTime appends t in RFC 3339 format, in UTC and with milliseconds: 2026-01-31T12:00:00.000Z. It avoids
// time.Format for speed, because a list contains two timestamps for each resource. The date calculation uses 400-year
// eras and years that start on March 1.
func appendTime(out []byte, t directory.Time) []byte {
	const dayMillis = 24 * 60 * 60 * 1000
	millis := renderedMillis(t)
	rest := int(millis % dayMillis)
	days := int(millis/dayMillis) + 719468 // days since 0000-03-01
	era := days / 146097
	dayOfEra := days % 146097
	yearOfEra := (dayOfEra - dayOfEra/1460 + dayOfEra/36524 - dayOfEra/146096) / 365
	dayOfYear := dayOfEra - (365*yearOfEra + yearOfEra/4 - yearOfEra/100)
	shifted := (5*dayOfYear + 2) / 153 // months since March
	day := dayOfYear - (153*shifted+2)/5 + 1
	month := (shifted+2)%12 + 1
	year := yearOfEra + era*400
	if month <= 2 {
		year++
	}
	out = appendTwoDigits(appendTwoDigits(out, year/100), year%100)
	out = appendTwoDigits(append(out, '-'), month)
	out = appendTwoDigits(append(out, '-'), day)
	out = appendTwoDigits(append(out, 'T'), rest/3600000)
	out = appendTwoDigits(append(out, ':'), rest/60000%60)
	out = appendTwoDigits(append(out, ':'), rest/1000%60)
	out = appendTwoDigits(append(out, '.', byte('0'+rest/100%10)), rest%100)
	return append(out, 'Z')
}

// digitPairs holds the two-digit strings "00" to "99", concatenated.
const digitPairs = "00010203040506070809" +
	"10111213141516171819" +
	"20212223242526272829" +
	"30313233343536373839" +
	"40414243444546474849" +
	"50515253545556575859" +
	"60616263646566676869" +
	"70717273747576777879" +
	"80818283848586878889" +
	"90919293949596979899"

func appendTwoDigits(out []byte, n int) []byte {
	return append(out, digitPairs[2*n], digitPairs[2*n+1])
}
