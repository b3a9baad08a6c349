package local

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/mail"
)

// maxQueuedEmails is the largest number of e-mails that wait for the mail server or are being sent, on one node. Above it, sign-ins
// that need a code are refused, because the code could not be sent.
const maxQueuedEmails = 256

// The pause between two attempts to send a letter, while the mail server is busy or defers it.
const (
	minRetryDelay = 2 * time.Second
	maxRetryDelay = 30 * time.Second
)

// drainTimeout is for the letters that are left when the node stops.
const drainTimeout = 10 * time.Second

// emailQueue has the letters that are on their way, in the order in which Deps.Mail takes them.
type emailQueue struct {
	slots      chan struct{} // one for each letter
	retryDelay time.Duration // the first pause, see minRetryDelay
	wg         sync.WaitGroup
	stopping   chan struct{} // closed when the node stops: no letter waits for another try any more
	stop       func()
}

func newEmailQueue() *emailQueue {
	stopping := make(chan struct{})
	return &emailQueue{
		slots: make(chan struct{}, maxQueuedEmails), retryDelay: minRetryDelay,
		stopping: stopping, stop: sync.OnceFunc(func() { close(stopping) }),
	}
}

// tryAcquire takes a slot, which leave releases. If none is free, the person has to try again later.
func (q *emailQueue) tryAcquire() bool {
	select {
	case q.slots <- struct{}{}:
		return true
	default:
		return false
	}
}

func (q *emailQueue) release() { <-q.slots }

// canSendEmail reports whether a code could be mailed now, for known and unknown people alike: the answer must not tell who exists.
func (s *Service) canSendEmail() bool {
	return s.deps.Mail != nil && len(s.queue.slots) < cap(s.queue.slots)
}

// refuseEmail tells the person who asked for a code, and the operator, that no e-mail can be sent now.
func (s *Service) refuseEmail(ctx context.Context) *Refusal {
	s.deps.Metrics.emails.WithLabelValues(emailDropped).Inc()
	s.deps.Logger.WarnContext(ctx, "no sign-in mails: there is no mail server, or too many wait for it", slog.Int("waiting", len(s.queue.slots)))
	return refuse(ReasonEmailUnavailable, nil)
}

// sendInBackground mails a code in the background; the caller has entered the queue. The response to the form must not reveal how long that
// takes, or whether it happens at all. If the mail server defers the letter, it is retried while the code is valid.
func (s *Service) sendInBackground(ctx context.Context, msg mail.Message, lifetime time.Duration) {
	s.queue.wg.Go(func() {
		defer s.queue.release()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lifetime)
		defer cancel()
		for delay := s.queue.retryDelay; ; delay = min(2*delay, maxRetryDelay) {
			err := s.deliver(ctx, msg)
			if err == nil {
				return
			}
			retry := !isPermanent(err) && s.waitToRetry(ctx, delay)
			s.deps.Logger.WarnContext(ctx, "sign-in mail failed", slog.Any("error", err), slog.Bool("again", retry))
			if !retry {
				return
			}
		}
	})
}

// isPermanent reports whether it is pointless to send an e-mail again: the address does not exist, or the mail server refuses to
// relay for us.
func isPermanent(err error) bool {
	kind := directory.KindOf(err)
	return kind == directory.KindInvalid || kind == directory.KindForbidden
}

// waitToRetry waits before the next try, and reports whether there is one.
func (s *Service) waitToRetry(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
	case <-s.queue.stopping:
	}
	return false
}

// send sends a letter and waits for the mail server's response, until ctx ends. The delivery continues after that: a mail server that
// takes minutes may still accept it.
func (s *Service) send(ctx context.Context, msg mail.Message) error {
	if s.deps.Mail == nil {
		s.deps.Metrics.emails.WithLabelValues(emailFailed).Inc()
		return directory.Unavailable(0, nil, "there is no mail server to send by")
	}
	if !s.queue.tryAcquire() {
		s.deps.Metrics.emails.WithLabelValues(emailDropped).Inc()
		return directory.Unavailable(time.Minute, nil, "too many mails wait for the mail server")
	}
	result := make(chan error, 1)
	s.queue.wg.Go(func() {
		defer s.queue.release()
		result <- s.deliver(context.WithoutCancel(ctx), msg)
	})
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return directory.Unavailable(time.Minute, nil, "the mail server has not answered yet; the mail may still arrive")
	}
}

// deliver makes one try.
func (s *Service) deliver(ctx context.Context, msg mail.Message) error {
	if err := s.deps.Mail(ctx, msg); err != nil {
		s.deps.Metrics.emails.WithLabelValues(emailFailed).Inc()
		return fmt.Errorf("send a sign-in mail: %w", err)
	}
	s.deps.Metrics.emails.WithLabelValues(emailSent).Inc()
	return nil
}

// Wait is for a stopping node. It returns when all letters are sent, after a few seconds at most, or when ctx ends. A person whose code
// was not sent by then has to request another one.
func (s *Service) Wait(ctx context.Context) {
	s.queue.stop()
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		s.queue.wg.Wait()
	}()
	select {
	case <-sent:
	case <-ctx.Done():
	}
}
