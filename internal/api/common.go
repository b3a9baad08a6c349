package api

import (
	"errors"
	"fmt"
)

// None is the type of a request or response that has no body.
type None struct{}

const redacted = "[redacted]"

// Secret is a string that is redacted when it is formatted with package fmt. It is not redacted in JSON.
type Secret string

// Format implements fmt.Formatter.
func (Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// UnmarshalText implements encoding.TextUnmarshaler. It rejects the redaction placeholder, so that a submitted form
// cannot overwrite the real secret with the placeholder.
func (s *Secret) UnmarshalText(text []byte) error {
	if string(text) == redacted {
		return errors.New("the value is a placeholder for a redacted secret; provide the actual secret")
	}
	*s = Secret(text)
	return nil
}

// Paging selects a page of a list.
type Paging struct {
	PageSize  int    `json:"page_size" is:"min=1 max=200 default=50" doc:"The maximum number of results to return."`
	PageToken string `json:"page_token" is:"text=exact" doc:"The next_page_token from the previous response."`
}

// Period limits a log query to a time range.
type Period struct {
	Since string `json:"since" is:"text=since" flag:"since" usage:"only entries at or after this date or time, such as 2030-01-31 or 2030-01-31T12:00:00Z" doc:"Only return entries at or after this time. A date without a time means the start of that day in UTC."`
	Until string `json:"until" is:"text=until" flag:"until" usage:"only entries before this time; a date without a time includes that whole day" doc:"Only return entries before this time. A date without a time means the end of that day in UTC."`
}

// NextPage is embedded in paginated responses.
type NextPage struct {
	NextPageToken string `json:"next_page_token,omitempty" doc:"The token for the next page. Omitted on the last page."`
}
