package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
)

// resumableCommands has the long commands that can be run again to complete an interrupted run, each with what the user must know
// about the second run.
var resumableCommands = map[string]string{
	"import": "", "member scale": "", "move import": "", "org move": "", "org restore": "",
	"link reset": ". That also unlinks and signs out the users who have signed in again by then",
	"org delete": ". If the organization is not found then, it has been deleted",
}

// advisedError marks an error whose message already says what to do next.
type advisedError struct{ error }

func (e advisedError) Unwrap() error { return e.error }

// adviseRunningAgain tells the user of a resumable command how to continue after an interruption.
func adviseRunningAgain(cmd *cobra.Command, err error) error {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	_, isAdvised := errors.AsType[advisedError](err)
	remark, isResumable := resumableCommands[name]
	if isAdvised || !isResumable || !isInterruption(err) {
		return err
	}
	return fmt.Errorf("%w\nThe command may not have finished. Once the problem is solved, run it again to continue%s", err, remark)
}

// isInterruption reports whether a request ended without the region accepting or rejecting it.
func isInterruption(err error) bool {
	_, isUnanswered := errors.AsType[*url.Error](err)
	_, isCutOff := errors.AsType[unreadResponseError](err)
	status := errorStatus(err)
	if other, ok := errors.AsType[*unexpectedResponseError](err); ok { // A load balancer answers for a node that has died.
		status = other.code
	}
	return isUnanswered || isCutOff || status >= http.StatusInternalServerError || errors.Is(err, context.Canceled)
}

// streamedResponse is the body of a download. It marks read errors, which would otherwise look like those of a truncated file.
type streamedResponse struct{ io.ReadCloser }

// Read implements io.Reader.
func (s streamedResponse) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = unreadResponseError{err}
	}
	return n, err
}
