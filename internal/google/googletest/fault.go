package googletest

import "net/http"

// Request describes a request to the Directory API.
type Request struct {
	Method string // such as "users.list"; see Methods
	Group  string // the group in the path, if any
	User   string // the user in the path, or the member whose groups are listed, if any
	Page   int    // counted from 0

	ShowDeleted bool // the request is for the list of deleted users
}

// Fault changes a response. The zero value changes nothing.
type Fault struct {
	Status         int // if set, the response is this error
	Domain, Reason string
	Body           string // if set, the whole body of the response, which has status 200 unless Status is set

	Omit     func(id string) bool // leaves entries out of a list, without changing the counts
	PageSize int                  // makes the pages of a list short
}

// Errors that Google is known to send.
var (
	RateLimited = Fault{Status: http.StatusForbidden, Domain: "usageLimits", Reason: "userRateLimitExceeded"}
	QuotaUsedUp = Fault{Status: http.StatusForbidden, Domain: "usageLimits", Reason: "quotaExceeded"}
	APIDisabled = Fault{Status: http.StatusForbidden, Domain: "usageLimits", Reason: "accessNotConfigured"}
	TooMany     = Fault{Status: http.StatusTooManyRequests, Domain: "usageLimits", Reason: "rateLimitExceeded"}
	Down        = Fault{Status: http.StatusServiceUnavailable, Domain: "global", Reason: "backendError"}
	Forbidden   = Fault{Status: http.StatusForbidden, Domain: "global", Reason: "forbidden"}
	NotFound    = Fault{Status: http.StatusNotFound, Domain: "global", Reason: "notFound"}
	Invalid     = Fault{Status: http.StatusBadRequest, Domain: "global", Reason: "invalid"}

	unauthorized = Fault{Status: http.StatusUnauthorized, Domain: "global", Reason: "authError"}
	userDeleted  = Fault{Status: http.StatusPreconditionFailed, Domain: "global", Reason: "conditionNotMet"}
)

// TokenFault is an error of the token endpoint.
type TokenFault struct {
	Status                     int
	Code, Subtype, Description string
}

// Errors that the token endpoint is known to send.
var (
	ReauthenticationRequired = TokenFault{http.StatusBadRequest, "invalid_grant", "invalid_rapt", "reauth related error (invalid_rapt)"}

	invalidGrant  = TokenFault{Status: http.StatusBadRequest, Code: "invalid_grant", Description: "Token has been expired or revoked."}
	invalidClient = TokenFault{Status: http.StatusUnauthorized, Code: "invalid_client", Description: "Unauthorized"}
)

// SetTokenFault makes the requests for access tokens fail. The zero value ends that.
func (c *Customer) SetTokenFault(fault TokenFault) {
	defer c.lock()()
	c.tokenFault = fault
}

func (f TokenFault) write(w http.ResponseWriter) {
	body := object{"error": f.Code, "error_description": f.Description}
	if f.Subtype != "" {
		body["error_subtype"] = f.Subtype
	}
	writeJSON(w, f.Status, body)
}

// SetFault sets the function that decides the fault of each request to the directory, or removes it if fault is nil. The function
// may be called concurrently. It may block, and may change the directory.
func (c *Customer) SetFault(fault func(*Request) Fault) {
	defer c.lock()()
	c.fault = fault
}

func (f Fault) write(w http.ResponseWriter) {
	if f.Body != "" {
		w.WriteHeader(max(f.Status, http.StatusOK))
		_, _ = w.Write([]byte(f.Body))
		return
	}
	message := http.StatusText(f.Status)
	writeJSON(w, f.Status, object{"error": object{
		"code": f.Status, "message": message, "errors": []object{{"domain": f.Domain, "reason": f.Reason, "message": message}},
	}})
}
