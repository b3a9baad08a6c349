package phone

import (
	"context"
	"log/slog"
	"net/url"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

// Message is a text message to be sent to a phone number.
type Message struct {
	ID   string `json:"id"` // stays the same across retries
	To   string `json:"to"` // in ITU-T E.164 format
	Text string `json:"text"`
	Code string `json:"code"` // the same code as in Text, for services that compose their own message
}

// Sender delivers text messages.
type Sender interface {
	// Send blocks until the message is accepted or ctx is done. It returns ErrInvalidNumber if the number cannot
	// receive messages.
	Send(ctx context.Context, m Message) error
}

// ErrInvalidNumber is returned if a phone number cannot receive text messages.
var ErrInvalidNumber error = directory.Errorf(directory.KindInvalid, "number", "this phone number cannot receive text messages")

// Deps holds the dependencies of a Service. All fields are required unless noted otherwise.
type Deps struct {
	ledger.Ledger
	Keyring  *seal.Keyring
	Identity state.Identity   // binds encrypted challenges to this region and cluster
	Region   directory.Region // provides the host of the sign-in page, which appears in messages
	Sender   Sender           // nil if the region cannot send codes
	Now      func() time.Time
	Logger   *slog.Logger
	Registry prometheus.Registerer
}

// Service lets signed-in users manage their own phone numbers. It is safe for concurrent use. Its errors are of type
// *directory.Error.
type Service struct {
	Deps
	box       *seal.Box
	loginHost string // host of the sign-in page
	sent      *prometheus.CounterVec
}

// These are the outcomes of a request for a code. They are used as metric labels.
const (
	codeSent    = "sent"
	codeFailed  = "failed"
	codeRefused = "refused"
	codeLimited = "limited"
)

// New creates a Service and registers its metrics.
func New(deps Deps) *Service {
	s := &Service{
		Deps: deps, box: deps.Keyring.Box("telephone code", deps.Identity.Region, deps.Identity.Cluster),
		sent: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_phone_codes_total",
			Help: "Number of requests for a phone confirmation code, by outcome: sent, failed, refused (the phone number cannot receive messages) or limited (the user requested too many codes).",
		}, []string{"outcome"}),
	}
	for _, outcome := range []string{codeSent, codeFailed, codeRefused, codeLimited} {
		s.sent.WithLabelValues(outcome)
	}
	deps.Registry.MustRegister(s.sent)
	if page, err := url.Parse(deps.Region.LoginURL); err == nil {
		s.loginHost = page.Host
	}
	return s
}

// Get returns the user's phone number.
func (s *Service) Get(ctx context.Context, call api.Call) (api.OwnPhone, error) {
	n, err := s.lookupNumber(ctx, call)
	return toAPIPhone(&n), err
}

func (s *Service) lookupNumber(ctx context.Context, call api.Call) (directory.PhoneNumber, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return directory.PhoneNumber{}, err
	}
	user, ok := o.User(directory.ResourceID(call.User))
	if !ok {
		return directory.PhoneNumber{}, ledger.NotFoundError("user", call.User)
	}
	return o.PhoneNumber(user), nil
}

func toAPIPhone(n *directory.PhoneNumber) api.OwnPhone {
	return api.OwnPhone{
		Number:        n.Number,
		Confirmed:     n.Confirmed,
		EnteredNumber: n.Own,
		Provided:      n.Provided,
		MayChange:     n.MayChange,
		MustConfirm:   n.MustConfirm,
	}
}

// SetNumber sets the phone number that the user entered.
func (s *Service) SetNumber(ctx context.Context, call api.Call, choice api.PhoneChoice) (api.OwnPhone, error) {
	number, err := directory.ParsePhone(choice.Number)
	if err != nil {
		return api.OwnPhone{}, err
	}
	n, err := s.lookupNumber(ctx, call)
	if err != nil {
		return api.OwnPhone{}, err
	}
	if n.MayChange && n.MustConfirm && s.Sender == nil {
		return api.OwnPhone{}, directory.Errorf(directory.KindConflict, "",
			"your organization requires new phone numbers to be confirmed, but this region's operator has not configured text messages")
	}
	return s.saveNumber(ctx, call, number)
}

// ResetNumber removes the number that the user entered, so that the number from the identity provider applies again.
func (s *Service) ResetNumber(ctx context.Context, call api.Call) (api.OwnPhone, error) {
	return s.saveNumber(ctx, call, "")
}

func (s *Service) saveNumber(ctx context.Context, call api.Call, number string) (api.OwnPhone, error) {
	_, err := s.Propose(ctx, call, &command.PutPhone{User: directory.ResourceID(call.User), Number: number})
	if err != nil {
		return api.OwnPhone{}, err
	}
	return s.Get(ctx, call)
}
