package cli

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// progressInterval is the pause between two lines of progress.
const progressInterval = 2 * time.Second

// showProgress prints the result of status at intervals, until stop is called. Work that ends sooner prints nothing.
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

// showWaiting is showProgress for work that has no measure.
func showWaiting(w io.Writer, subject any) (stop func()) {
	return showProgress(w, func() string { return fmt.Sprint("waiting for ", subject) })
}

// progressWriter writes to a command's standard error from several goroutines.
type progressWriter struct {
	stderr func() io.Writer

	mu   sync.Mutex
	last time.Time // of the last write
}

// Write implements io.Writer.
func (n *progressWriter) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last = time.Now()
	return n.stderr().Write(p)
}

// printWaiting says why a request is retried, unless something was just written: many requests may wait for the same reason.
func (n *progressWriter) printWaiting(reason string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.last) >= progressInterval {
		n.last = time.Now()
		fmt.Fprintln(n.stderr(), "waiting:", reason)
	}
}
