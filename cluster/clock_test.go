package cluster

import (
	"testing"
	"time"
)

func TestClock_followsTheMedianOfTheVoters(t *testing.T) {
	const off, year = 2 * time.Hour, 365 * 24 * time.Hour
	for name, test := range map[string]struct {
		own          time.Duration
		others       []time.Duration
		voters       int
		want         time.Duration
		contradicted bool
	}{
		"alone":                          {off, nil, 1, off, false},
		"within the tolerance":           {ClockTolerance, []time.Duration{0, 0}, 3, ClockTolerance, false},
		"ahead of two":                   {year, []time.Duration{0, time.Second}, 3, time.Second, true},
		"behind two":                     {-off, []time.Duration{0, time.Second}, 3, 0, true},
		"another is ahead":               {0, []time.Duration{0, off}, 3, 0, false},
		"the later of two":               {off, []time.Duration{0}, 3, 0, false},
		"the earlier of two":             {0, []time.Duration{off}, 3, 0, false},
		"all differ":                     {2 * off, []time.Duration{0, off}, 3, off, false},
		"two of five are ahead":          {off, []time.Duration{off, 0, 0, 0}, 5, 0, true},
		"two against one, of five":       {off, []time.Duration{0, 0}, 5, 0, false},
		"no other has responded":         {off, nil, 3, off, false},
		"the clock was set back to 1970": {-57 * year, []time.Duration{0, 0}, 3, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			start, v := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), voterClocks{quorum: test.voters/2 + 1, includeSelf: true}
			for _, other := range test.others {
				v.atStart = append(v.atStart, start.Add(other))
			}
			now := start.Add(time.Minute)
			clock := v.compare(now.Add(test.own), time.Minute)
			if got := clock.trustedTime().Sub(now); got != test.want || clock.IsContradicted != test.contradicted {
				t.Errorf("the time is off by %s, want %s; %+v", got, test.want, clock)
			}
		})
	}
}
