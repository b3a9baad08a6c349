package cluster

import (
	"errors"
	"fmt"
	"time"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// callStatus is the first byte of every response. It indicates whether the call was executed and whether the caller may
// retry.
type callStatus byte

const (
	statusOK       callStatus = 0 // the response body follows
	statusRetry    callStatus = 1 // not executed; retry once there is a leader
	statusBusy     callStatus = 2 // not executed; fail now, and let the client retry later
	statusFailed   callStatus = 3 // failed; a retry will not help
	statusUnknown  callStatus = 4 // possibly executed; retry once there is a leader
	statusRejected callStatus = 5 // rejected; the error kind and message follow
)

func statusForError(err error) callStatus {
	switch {
	case errors.Is(err, errNotLeader):
		return statusRetry
	case errors.Is(err, errUnknown), errors.Is(err, peer.ErrAbandoned), errors.Is(err, peer.ErrLink):
		return statusUnknown
	case errors.Is(err, errBusy), errors.Is(err, errLate), directory.KindOf(err) == directory.KindUnavailable:
		return statusBusy
	}
	if kind := directory.KindOf(err); kind != directory.KindInternal {
		return statusRejected
	}
	return statusFailed
}

func encodeFailure(err error) []byte {
	status := statusForError(err)
	w := wire.NewWriter([]byte{byte(status)})
	if dirErr, ok := errors.AsType[*directory.Error](err); ok && status == statusRejected {
		w.Uint(uint64(dirErr.Kind))
		w.Text(dirErr.Detail)
		return w.Bytes()
	}
	w.Text(err.Error())
	return w.Bytes()
}

// decodeResponse returns a reader for the body of a successful response, or converts the peer's failure to a local
// error.
func decodeResponse(body []byte) (*wire.Reader, error) {
	if len(body) == 0 {
		return nil, fmt.Errorf("%w: empty response", wire.ErrMalformed)
	}
	r := wire.NewReader(string(body[1:]))
	switch callStatus(body[0]) {
	case statusOK:
		return r, nil
	case statusRetry:
		return nil, peerError{text: r.Text(), kind: errNotLeader}
	case statusUnknown:
		return nil, peerError{text: r.Text(), kind: errUnknown}
	case statusBusy:
		return nil, directory.Unavailable(jitteredRetryAfter(), nil, "%s", r.Text())
	case statusRejected:
		kind := directory.Kind(r.Uint())
		return nil, directory.Errorf(kind, "", "%s", r.Text())
	default:
		return nil, errors.New(r.Text())
	}
}

// peerError is an error that a peer returned. It wraps the corresponding sentinel error of this package.
type peerError struct {
	text string
	kind error
}

func (e peerError) Error() string { return "peer: " + e.text }
func (e peerError) Unwrap() error { return e.kind }

// newUnavailableError returns the KindUnavailable error that callers get when the node cannot serve a request in time.
func newUnavailableError(cause error, format string, args ...any) *directory.Error {
	return directory.Unavailable(jitteredRetryAfter(), cause, format, args...)
}

// jitteredRetryAfter returns a delay between 1 and 3 seconds, so that rejected clients do not all retry at once.
func jitteredRetryAfter() time.Duration {
	return time.Second + time.Duration(time.Now().UnixNano()%int64(2*time.Second))
}
