package directory

import (
	"strconv"
	"strings"
)

// throttlingDetail begins the detail of a row that counts throttled requests. It is stored, so it must not be reworded.
const throttlingDetail = "requests that exceeded the rate limit and got status 429: "

// NewThrottlingRow returns the sync log row for requests that exceeded the organization's rate limit. Identity providers repeat such
// requests, so the row has no status and no credential: it counts neither as a failure nor as a success, and displaces no failure.
func NewThrottlingRow(last Time, requests int) SyncRow {
	return SyncRow{At: last, Detail: throttlingDetail + strconv.Itoa(requests)}
}

// ThrottledRequests returns the number of requests in a row from NewThrottlingRow, and 0 for any other row.
func (r *SyncRow) ThrottledRequests() int {
	count, ok := strings.CutPrefix(r.Detail, throttlingDetail)
	if !ok || r.Outcome() != SyncIdle {
		return 0
	}
	requests, _ := strconv.Atoi(count)
	return requests
}
