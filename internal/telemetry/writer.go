package telemetry

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultBufferBytes = 1 << 20
	defaultFlushEvery  = 250 * time.Millisecond
	maxFlushEvery      = time.Second
)

// errWriterClosed is returned by Write after Close.
var errWriterClosed = errors.New("log writer is closed")

// WriterConfig configures a BufferedWriter. The zero value uses the defaults.
type WriterConfig struct {
	Bytes      int           // buffer size; lines that do not fit are dropped; default 1 MiB
	FlushEvery time.Duration // maximum delay before a flush; default 250 ms, at most 1 s
}

// BufferedWriter buffers lines in memory and writes them to a sink from its own goroutine, so that requests never wait
// for a disk or a pipe. If the buffer fills up, whole lines are dropped and counted. It is safe for concurrent use.
type BufferedWriter struct {
	sink     io.Writer
	limit    int
	interval time.Duration
	dropped  atomic.Uint64

	wake     chan struct{} // signals that the buffer is no longer empty
	flushNow chan struct{} // requests a flush before the interval has elapsed
	stop     chan struct{}
	done     chan struct{}

	mu      sync.Mutex
	pending []byte // guarded by mu
	closed  bool   // guarded by mu

	flushMu sync.Mutex
	spare   []byte // second buffer, swapped with pending on each flush; guarded by flushMu
	err     error  // first sink error; guarded by flushMu
}

// NewBufferedWriter returns a BufferedWriter and starts the goroutine that writes to sink. Call Close to flush the
// remaining lines.
func NewBufferedWriter(sink io.Writer, cfg WriterConfig) *BufferedWriter {
	if cfg.Bytes <= 0 {
		cfg.Bytes = defaultBufferBytes
	}
	if cfg.FlushEvery <= 0 {
		cfg.FlushEvery = defaultFlushEvery
	}
	w := &BufferedWriter{
		sink:     sink,
		limit:    cfg.Bytes,
		interval: min(cfg.FlushEvery, maxFlushEvery),
		wake:     make(chan struct{}, 1),
		flushNow: make(chan struct{}, 1),
		stop:     make(chan struct{}),
		done:     make(chan struct{}),
	}
	go w.run()
	return w
}

// Write buffers one line and never blocks on the sink. If the line does not fit, Write drops it, counts it, and still
// reports success.
func (w *BufferedWriter) Write(line []byte) (int, error) {
	w.mu.Lock()
	if w.closed {
		w.mu.Unlock()
		return 0, errWriterClosed
	}
	if len(w.pending)+len(line) > w.limit {
		w.mu.Unlock()
		w.dropped.Add(1)
		trySignal(w.flushNow)
		return len(line), nil
	}
	wasEmpty := len(w.pending) == 0
	w.pending = append(w.pending, line...)
	halfFull := len(w.pending) > w.limit/2
	w.mu.Unlock()

	if wasEmpty {
		trySignal(w.wake)
	}
	if halfFull {
		trySignal(w.flushNow)
	}
	return len(line), nil
}

// DroppedCount returns the number of lines that were dropped because the sink was too slow.
func (w *BufferedWriter) DroppedCount() uint64 { return w.dropped.Load() }

// Flush writes all buffered lines. It returns the first error from the sink, even if that error occurred in an earlier
// flush.
func (w *BufferedWriter) Flush() error {
	w.flushMu.Lock()
	defer w.flushMu.Unlock()

	w.mu.Lock()
	lines := w.pending
	w.pending = w.spare[:0]
	w.mu.Unlock()

	w.spare = lines
	if len(lines) == 0 {
		return w.err
	}
	if _, err := w.sink.Write(lines); err != nil && w.err == nil {
		w.err = err
	}
	return w.err
}

// Close stops the goroutine and flushes the remaining lines, blocking until the sink accepts them. Later writes fail.
// Close does not close the sink.
func (w *BufferedWriter) Close() error {
	w.mu.Lock()
	wasClosed := w.closed
	w.closed = true
	w.mu.Unlock()
	if !wasClosed {
		close(w.stop)
	}
	<-w.done
	return w.Flush()
}

func (w *BufferedWriter) run() {
	defer close(w.done)
	for {
		select {
		case <-w.stop:
			return
		case <-w.wake:
		}
		timer := time.NewTimer(w.interval)
		select {
		case <-w.stop:
			timer.Stop()
			return
		case <-w.flushNow:
		case <-timer.C:
		}
		timer.Stop()
		_ = w.Flush() // the error is stored in w.err and returned by Close
	}
}

func trySignal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
