package directory

import "math"

const (
	// RegularSyncDays is the number of consecutive days with requests after which further requests are expected. Some identity
	// providers send requests only for changes, so their silence proves nothing.
	RegularSyncDays = 7
	// SyncSilence is how long a regular identity provider must be silent until its sync counts as stopped. It outlasts a weekend.
	SyncSilence = 3 * day
)

// SyncContact summarizes the SCIM requests of an organization's identity provider, including reads. It outlives the tokens.
type SyncContact struct {
	LastRequest  Time   // the last request with a valid token
	Days         uint32 // the number of consecutive days with such requests, in UTC; at most RegularSyncDays
	LastRejected Time   // the last request with a retired credential

	// AwaitedSince is when the newest bearer token or OAuth client was created, or 0 once a valid request has followed.
	AwaitedSince     Time
	RejectedRequests uint32 // the number of requests without a valid credential since AwaitedSince

	NewestFirstUse Time // the last time that a bearer token or an OAuth client made its first request
}

// WithRequest returns the contact after a request with a valid token. An identity provider stays regular until it has been silent
// for SyncSilence, so a short outage does not hide a later stop.
func (c SyncContact) WithRequest(at Time) SyncContact {
	if at <= c.LastRequest {
		return c
	}
	switch days := at.DaysSinceEpoch() - c.LastRequest.DaysSinceEpoch(); {
	case at < c.StopsAt():
	case c.LastRequest == 0 || days > 1:
		c.Days = 1
	case days == 1:
		c.Days++
	}
	if c.LastRequest = at; at >= c.AwaitedSince {
		c.AwaitedSince, c.RejectedRequests = 0, 0
	}
	return c
}

// WithNewCredential returns the contact after a bearer token or an OAuth client was created.
func (c SyncContact) WithNewCredential(at Time) SyncContact {
	c.AwaitedSince, c.RejectedRequests = at, 0
	return c
}

// WithRejections returns the contact after requests without a valid credential, of which the last was at the given time. They count
// only while a first request is awaited, because anybody can send them.
func (c SyncContact) WithRejections(at Time, count uint32) SyncContact {
	if c.AwaitedSince != 0 && at >= c.AwaitedSince {
		c.RejectedRequests += min(count, math.MaxUint32-c.RejectedRequests)
	}
	return c
}

// StopsAt returns the time from which the sync counts as stopped, unless a request arrives. It returns 0 if the identity provider
// is not regular.
func (c SyncContact) StopsAt() Time {
	if c.Days < RegularSyncDays {
		return 0
	}
	return c.LastRequest + SyncSilence
}

// HasStopped reports whether a regular identity provider has been silent for SyncSilence.
func (c SyncContact) HasStopped(now Time) bool { return c.StopsAt() != 0 && now >= c.StopsAt() }

// IsRejected reports whether the latest request had a retired credential.
func (c SyncContact) IsRejected() bool { return c.LastRejected > c.LastRequest }
