package cli

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
)

// progressInterval is the time between progress messages.
const progressInterval = 2 * time.Second

// showProgress periodically calls the status function and prints the result, until stop is called. It prints nothing if
// stop is called within the first interval.
func showProgress(w io.Writer, status func() string) (stop func()) {
	done := make(chan struct{})
	var printer sync.WaitGroup
	printer.Go(func() {
		ticker := time.NewTicker(progressInterval)
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				fmt.Fprintln(w, status())
			}
		}
	})
	return func() {
		close(done)
		printer.Wait()
	}
}

// showWaitingMessage is like showProgress, but for work whose progress cannot be measured.
func showWaitingMessage(w io.Writer, subject any) (stop func()) {
	return showProgress(w, func() string { return fmt.Sprint("waiting for ", subject) })
}

// byteCounter counts the bytes that are written to it. It is safe for concurrent use.
type byteCounter struct{ size atomic.Int64 }

// Write implements io.Writer.
func (c *byteCounter) Write(p []byte) (int, error) {
	c.size.Add(int64(len(p)))
	return len(p), nil
}

// show is like showProgress, with the number of bytes as the status.
func (c *byteCounter) show(cmd *cobra.Command, activity string) (stop func()) {
	return showProgress(cmd.ErrOrStderr(), func() string { return activity + ": " + formatBytes(c.size.Load()) })
}

// progressWriter writes progress messages to a command's standard error. It is safe for concurrent use.
type progressWriter struct {
	stderr func() io.Writer

	mu   sync.Mutex
	last time.Time // time of the last write; guarded by mu
}

// Write implements io.Writer.
func (w *progressWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = time.Now()
	return w.stderr().Write(p)
}

// printRetryReason prints the reason why a request is being retried. It prints nothing if a message was written recently,
// because many requests may be waiting for the same reason.
func (w *progressWriter) printRetryReason(reason string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.last) >= progressInterval {
		w.last = time.Now()
		fmt.Fprintln(w.stderr(), "waiting:", reason)
	}
}
