package cluster

import (
	"errors"
	"fmt"
	"time"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// callStatus is the first byte of every answer: whether the call was carried out, and if not, what the caller can do.
type callStatus byte

const (
	statusOK       callStatus = 0 // the call's own answer follows
	statusRetry    callStatus = 1 // certainly not; try again once leadership has settled
	statusBusy     callStatus = 2 // certainly not; give up now and come back later
	statusFailed   callStatus = 3 // an error that trying again does not mend
	statusUnknown  callStatus = 4 // perhaps; try again once leadership has settled
	statusRejected callStatus = 5 // a refusal whose kind and words are for the caller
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

// decodeResponse returns the call's own answer, or the peer's error as one of ours.
func decodeResponse(body []byte) (*wire.Reader, error) {
	if len(body) == 0 {
		return nil, fmt.Errorf("%w: empty answer", wire.ErrMalformed)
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
		kind := directory.Kind(r.Uint()) //nolint:gosec // a small number
		return nil, directory.Errorf(kind, "", "%s", r.Text())
	default:
		return nil, errors.New(r.Text())
	}
}

// peerError is an error of ours that a peer met.
type peerError struct {
	text string
	kind error
}

func (e peerError) Error() string { return "peer: " + e.text }
func (e peerError) Unwrap() error { return e.kind }

// unavailableError is what a caller of this package gets when the node could not serve it in time.
func unavailableError(cause error, format string, args ...any) *directory.Error {
	return directory.Unavailable(jitteredRetryAfter(), cause, format, args...)
}

// jitteredRetryAfter spreads the return of the refused over 1 to 3 seconds.
func jitteredRetryAfter() time.Duration {
	return time.Second + time.Duration(time.Now().UnixNano()%int64(2*time.Second))
}
