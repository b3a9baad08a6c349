package api

// Problem is the body of an error response (RFC 9457).
type Problem struct {
	_ struct{} `doc:"A problem details object (RFC 9457)."`

	Type        string  `json:"type" doc:"The problem type. The value is either \"about:blank\" or a URN that starts with \"urn:domicile:problem:\"."`
	Title       string  `json:"title"`
	Status      int     `json:"status"`
	Detail      string  `json:"detail,omitempty"`
	Field       string  `json:"field,omitempty" doc:"The body field or query parameter that caused the error."`
	OtherErrors []Fault `json:"also,omitempty" doc:"Additional errors that were found in the same request."`
	RequestID   string  `json:"request_id,omitempty" doc:"The ID of the request. Use it to find the request in the server logs."`

	Preview *AccessPreview `json:"access_preview,omitempty" doc:"An up-to-date preview of the access changes. Returned when new group mappings are rejected because the earlier preview is out of date."`
}

// Fault is a validation error in one field of a request.
type Fault struct {
	Field  string `json:"field,omitempty" doc:"The body field or query parameter that caused the error."`
	Detail string `json:"detail"`
}

// StalePreviewError is returned when a change no longer matches its preview. It carries the up-to-date preview.
type StalePreviewError struct {
	Err     error
	Preview AccessPreview
}

// Error implements error.
func (e *StalePreviewError) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e *StalePreviewError) Unwrap() error { return e.Err }
