package api

// Problem is the body of an error response (RFC 9457).
type Problem struct {
	_ struct{} `doc:"A problem detail (RFC 9457)."`

	Type      string  `json:"type" doc:"about:blank, or urn:domicile:problem: and the kind of problem."`
	Title     string  `json:"title"`
	Status    int     `json:"status"`
	Detail    string  `json:"detail,omitempty"`
	Field     string  `json:"field,omitempty" doc:"The member of the body, or the query parameter, at fault."`
	Also      []Fault `json:"also,omitempty" doc:"What else is wrong with the same request."`
	RequestID string  `json:"request_id,omitempty" doc:"Finds the request in our logs."`

	Preview *AccessPreview `json:"access_preview,omitempty" doc:"Where rules were refused because they would change something else than their preview said: what they would change now."`
}

// Fault is a validation error in one field of a request.
type Fault struct {
	Field  string `json:"field,omitempty" doc:"The member of the body, or the query parameter, at fault."`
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
