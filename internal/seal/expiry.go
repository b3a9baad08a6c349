package seal

import (
	"iter"
	"time"
)

// Expiries returns the ID and the expiry time of each CA, newest first.
func (a *Authorities) Expiries() iter.Seq2[string, time.Time] {
	return func(yield func(string, time.Time) bool) {
		for _, certificate := range a.certificates {
			if !yield(authorityID(certificate), certificate.NotAfter) {
				return
			}
		}
	}
}
