package phone

import (
	"context"
	"log/slog"
	"net/url"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// Message is a text on its way to a telephone.
type Message struct {
	ID   string `json:"id"` // of this message, however often it is tried
	To   string `json:"to"` // in the form of ITU-T E.164
	Text string `json:"text"`
	Code string `json:"code"` // that is in the text, for services that write their own
}

// Sender brings messages to telephones.
type Sender interface {
	// Send returns once the message is accepted, or when ctx ends. The error is ErrInvalidNumber if a retry would not help.
	Send(ctx context.Context, m Message) error
}

// ErrInvalidNumber is a number to which nothing can be sent.
var ErrInvalidNumber error = directory.Errorf(directory.KindInvalid, "number", "no message can be sent to this telephone number")

// Deps is what a Service needs. All fields are required, unless their comment says otherwise.
type Deps struct {
	ledger.Ledger
	Keyring  *seal.Keyring
	Identity state.Identity   // region and cluster: bound into all that is sealed
	Region   directory.Region // the text of a message names the host of its sign-in page
	Sender   Sender           // nil: the region sends no codes
	Now      func() time.Time
	Logger   *slog.Logger
	Registry prometheus.Registerer
}

// Service is safe for concurrent use. Its methods act on the person in api.Call.User; its errors are *directory.Error.
type Service struct {
	Deps
	box       *seal.Box
	loginHost string // host of the sign-in page
	sent      *prometheus.CounterVec
}

// Outcomes of asking for a code.
const (
	codeSent    = "sent"
	codeFailed  = "failed"
	codeRefused = "refused"
	codeLimited = "limited"
)

// New makes a Service.
func New(deps Deps) *Service {
	s := &Service{
		Deps: deps, box: deps.Keyring.Box("telephone code", deps.Identity.Region, deps.Identity.Cluster),
		sent: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_phone_codes_total",
			Help: "Codes to confirm telephone numbers, by outcome: sent, failed, refused (no message can be sent to the number) or limited (the person asked too often).",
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

// Get returns the person's telephone number.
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
		return directory.PhoneNumber{}, ledger.NotFound("user", call.User)
	}
	return o.PhoneNumber(user), nil
}

func toAPIPhone(n *directory.PhoneNumber) api.OwnPhone {
	return api.OwnPhone{
		Number: n.Number, Confirmed: n.Confirmed, Own: n.Own, Provided: n.Provided, MayChange: n.MayChange, MustConfirm: n.MustConfirm,
	}
}

// SetNumber sets the person's own number.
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
			"your organization wants a new telephone number confirmed, and this region cannot send codes to telephones: its operator has set up no way to")
	}
	return s.saveNumber(ctx, call, number)
}

// ResetNumber drops the person's own number, so that the identity provider's counts again.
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
