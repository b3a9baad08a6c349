package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// resumableCommands lists the long commands that can be run again to complete an interrupted run.
var resumableCommands = []string{"import", "link reset", "member scale", "move import", "org delete", "org move", "org restore"}

// advisedError marks an error whose message already says what to do next.
type advisedError struct{ error }

func (e advisedError) Unwrap() error { return e.error }

// adviseRunningAgain tells the user of a resumable command how to continue after an interruption.
func adviseRunningAgain(cmd *cobra.Command, err error) error {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	_, isAdvised := errors.AsType[advisedError](err)
	if isAdvised || !isInterruption(err) || !slices.Contains(resumableCommands, name) {
		return err
	}
	return fmt.Errorf("%w\nThe command did not finish. Once the region responds, run it again to continue", err)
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
