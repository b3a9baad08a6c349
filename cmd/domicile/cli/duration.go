package cli

import (
	"time"

	"github.com/spf13/pflag"

	"domicile/text"
)

// durationValue is a flag value for a duration, such as 365d or 1w12h.
type durationValue time.Duration

// durationVar defines a duration flag that stores its value in p. The default is 0.
func durationVar(flags *pflag.FlagSet, p *time.Duration, name, usage string) {
	flags.Var((*durationValue)(p), name, usage)
}

// Set implements pflag.Value.
func (d *durationValue) Set(s string) error {
	parsed, err := text.ParseDuration(s)
	if err == nil {
		*d = durationValue(parsed)
	}
	return err
}

// String implements pflag.Value. It formats a zero duration as "0", so that pflag does not show a default.
func (d *durationValue) String() string {
	if *d == 0 {
		return "0"
	}
	return time.Duration(*d).String()
}

// Type implements pflag.Value.
func (d *durationValue) Type() string { return "duration" }

// expiryValue is a flag value for a time in the future. It accepts a duration relative to now, a timestamp, or a date,
// which stands for the end of that day.
type expiryValue struct {
	time.Time
	raw string
}

// Set implements pflag.Value.
func (v *expiryValue) Set(s string) (err error) {
	v.raw = s
	if ttl, parseErr := text.ParseDuration(s); parseErr == nil {
		v.Time = time.Now().Add(ttl).UTC().Truncate(time.Second)
		return nil
	}
	if v.Time, err = text.ParseTime(s); err != nil {
		_, err = text.ParseDuration(s)
	}
	return err
}

// String implements pflag.Value.
func (v *expiryValue) String() string { return v.raw }

// Type implements pflag.Value.
func (v *expiryValue) Type() string { return "duration" }
