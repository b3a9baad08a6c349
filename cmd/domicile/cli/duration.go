package cli

import (
	"time"

	"github.com/spf13/pflag"

	"domicile/text"
)

// duration is the value of a flag that takes a span of time, such as 365d or 1w12h.
type duration time.Duration

// durationVar adds a flag that takes a duration; without it the duration is 0.
func durationVar(flags *pflag.FlagSet, at *time.Duration, name, usage string) {
	flags.Var((*duration)(at), name, usage)
}

// Set implements pflag.Value.
func (d *duration) Set(given string) error {
	parsed, err := text.Duration(given)
	if err == nil {
		*d = duration(parsed)
	}
	return err
}

// String implements pflag.Value. The zero value is "0", so that pflag shows no default.
func (d *duration) String() string {
	if *d == 0 {
		return "0"
	}
	return time.Duration(*d).String()
}

// Type implements pflag.Value.
func (d *duration) Type() string { return "duration" }

// moment is the value of a flag for a future time: a duration from now, or the last day.
type moment struct {
	time.Time
	given string
}

// Set implements pflag.Value.
func (m *moment) Set(given string) (err error) {
	m.given = given
	if life, ok := text.Duration(given); ok == nil {
		m.Time = time.Now().Add(life).UTC().Truncate(time.Second)
		return nil
	}
	if m.Time, err = text.Moment(given); err != nil {
		_, err = text.Duration(given)
	}
	return err
}

// String implements pflag.Value.
func (m *moment) String() string { return m.given }

// Type implements pflag.Value.
func (m *moment) Type() string { return "duration" }
