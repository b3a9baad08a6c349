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

// maxLetters is the largest number of e-mails that wait for the mail server or are being sent, on one node. Above it, sign-ins
// that need a code are refused, because the code could not be sent.
const maxLetters = 256

// The pause between two attempts to send a letter, while the mail server is busy or defers it.
const (
	againMin = 2 * time.Second
	againMax = 30 * time.Second
)

// lastPatience is for the letters that are left when the node stops.
const lastPatience = 10 * time.Second

// mailQueue has the letters that are on their way, in the order in which Deps.Mail takes them.
type mailQueue struct {
	slots    chan struct{} // one for each letter
	again    time.Duration // the first pause, see againMin
	work     sync.WaitGroup
	stopping chan struct{} // closed when the node stops: no letter waits for another try any more
	stop     func()
}

func newMailQueue() *mailQueue {
	stopping := make(chan struct{})
	return &mailQueue{
		slots: make(chan struct{}, maxLetters), again: againMin,
		stopping: stopping, stop: sync.OnceFunc(func() { close(stopping) }),
	}
}

// enter takes a slot, which leave releases. If none is free, the person has to try again later.
func (q *mailQueue) enter() bool {
	select {
	case q.slots <- struct{}{}:
		return true
	default:
		return false
	}
}

func (q *mailQueue) leave() { <-q.slots }

// takesMail reports whether a code could be mailed now, for known and unknown people alike: the answer must not tell who exists.
func (s *Service) takesMail() bool {
	return s.deps.Mail != nil && len(s.queue.slots) < cap(s.queue.slots)
}

// refuseMail tells the person who asked for a code, and the operator, that no e-mail can be sent now.
func (s *Service) refuseMail(ctx context.Context) *Refusal {
	s.deps.Metrics.mails.WithLabelValues(mailDropped).Inc()
	s.deps.Logger.WarnContext(ctx, "no sign-in mails: there is no mail server, or too many wait for it", slog.Int("waiting", len(s.queue.slots)))
	return refuse(ReasonMail, nil)
}

// sendCode mails a code in the background; the caller has entered the queue. The response to the form must not reveal how long that
// takes, or whether it happens at all. If the mail server defers the letter, it is retried while the code is valid.
func (s *Service) sendCode(ctx context.Context, letter mail.Letter, life time.Duration) {
	s.queue.work.Go(func() {
		defer s.queue.leave()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), life)
		defer cancel()
		for pause := s.queue.again; ; pause = min(2*pause, againMax) {
			err := s.deliver(ctx, letter)
			if err == nil {
				return
			}
			again := !isFinal(err) && s.pause(ctx, pause)
			s.deps.Logger.WarnContext(ctx, "sign-in mail failed", slog.Any("error", err), slog.Bool("again", again))
			if !again {
				return
			}
		}
	})
}

// isFinal reports whether it is pointless to send an e-mail again: the address does not exist, or the mail server refuses to
// relay for us.
func isFinal(err error) bool {
	kind := directory.KindOf(err)
	return kind == directory.KindInvalid || kind == directory.KindForbidden
}

// pause waits before the next try, and reports whether there is one.
func (s *Service) pause(ctx context.Context, d time.Duration) bool {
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
func (s *Service) send(ctx context.Context, letter mail.Letter) error {
	if s.deps.Mail == nil {
		s.deps.Metrics.mails.WithLabelValues(mailFailed).Inc()
		return directory.Unavailable(0, nil, "there is no mail server to send by")
	}
	if !s.queue.enter() {
		s.deps.Metrics.mails.WithLabelValues(mailDropped).Inc()
		return directory.Unavailable(time.Minute, nil, "too many mails wait for the mail server")
	}
	answer := make(chan error, 1)
	s.queue.work.Go(func() {
		defer s.queue.leave()
		answer <- s.deliver(context.WithoutCancel(ctx), letter)
	})
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return directory.Unavailable(time.Minute, nil, "the mail server has not answered yet; the mail may still arrive")
	}
}

// deliver makes one try.
func (s *Service) deliver(ctx context.Context, letter mail.Letter) error {
	if err := s.deps.Mail(ctx, letter); err != nil {
		s.deps.Metrics.mails.WithLabelValues(mailFailed).Inc()
		return fmt.Errorf("send a sign-in mail: %w", err)
	}
	s.deps.Metrics.mails.WithLabelValues(mailSent).Inc()
	return nil
}

// Wait is for a stopping node. It returns when all letters are sent, after a few seconds at most, or when ctx ends. A person whose code
// was not sent by then has to request another one.
func (s *Service) Wait(ctx context.Context) {
	s.queue.stop()
	ctx, cancel := context.WithTimeout(ctx, lastPatience)
	defer cancel()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		s.queue.work.Wait()
	}()
	select {
	case <-sent:
	case <-ctx.Done():
	}
}
