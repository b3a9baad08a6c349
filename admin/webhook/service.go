package webhook

import (
	"cmp"
	"context"
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"domicile/admin/disclosure"
	"domicile/admin/events"
	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// Deps is what a Service needs.
type Deps struct {
	ledger.Ledger
	Events   *events.Service
	Keyring  *seal.Keyring
	Identity seal.Identity // region and cluster, to bind what is sealed
	HTTP     *http.Client  // the guarded way out
	Dev      bool          // addresses may be http
	NewID    func() string
	Now      func() time.Time
}

// Service keeps webhooks, and sends them their events. It is safe for concurrent use; its errors are *directory.Error.
type Service struct {
	Deps
	*senders
}

// New makes a Service.
func New(deps Deps) *Service { return &Service{Deps: deps, senders: newSenders()} }

// Operations lists the API operations that the service runs, for each organization and for the region.
func (s *Service) Operations() (all []api.Bound) {
	for _, do := range []api.WebhookOperations{api.Do.WebhookOperations, api.Do.Region.WebhookOperations} {
		all = append(all,
			api.Bind(do.CreateWebhook, s.Create), api.Bind(do.ListWebhooks, s.List), api.Bind(do.GetWebhook, s.Get), api.Bind(do.UpdateWebhook, s.Update),
			api.Bind(do.DeleteWebhook, s.Delete), api.Bind(do.RotateWebhookSecret, s.RotateSecret), api.Bind(do.FinishWebhookRotation, s.FinishRotation),
			api.Bind(do.ReplayWebhook, s.Replay), api.Bind(do.TestWebhook, s.Test))
	}
	return all
}

func show(w *directory.Webhook) api.Webhook {
	shown := api.Webhook{
		ID: string(w.ID), WebhookFields: api.WebhookFields(w.WebhookFields), Rotating: len(w.Previous) > 0, Cursor: events.Cursor(w.Cursor),
		Failing: w.Failing.UTCOrNil(), Gone: w.Gone.UTCOrNil(), Resume: w.Resume.UTCOrNil(), Created: w.Created.UTC(), Modified: w.Modified.UTC(),
	}
	for _, d := range slices.Backward(w.Deliveries) {
		shown.Tries = append(shown.Tries, showDelivery(d))
	}
	return shown
}

func showDelivery(d directory.Delivery) api.Delivery {
	shown := api.Delivery{Type: d.Type, Time: d.At.UTC(), Status: d.Status, Took: d.Took, Problem: d.Problem}
	if d.Type != typeTest {
		shown.Event = events.Cursor(d.Event)
	}
	return shown
}

// List returns the webhooks of an organization, or without one those of the region itself.
func (s *Service) List(ctx context.Context, at api.At, _ api.None) (api.Webhooks, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Webhooks{}, err
	}
	if at.Organization != "" {
		if _, err := ledger.FindOrganization(view, at); err != nil {
			return api.Webhooks{}, err
		}
	}
	of := view.WebhooksOf(directory.OrganizationID(at.Organization))
	return api.Webhooks{Webhooks: collections.Map(slices.Collect(of), show)}, nil
}

// Get finds a webhook. Errors: KindNotFound.
func (s *Service) Get(ctx context.Context, at api.At, _ api.None) (api.Webhook, error) {
	w, err := s.find(ctx, at)
	if err != nil {
		return api.Webhook{}, err
	}
	return show(w), nil
}

func (s *Service) find(ctx context.Context, at api.At) (*directory.Webhook, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	w, ok := view.Webhook(directory.OrganizationID(at.Organization), directory.WebhookID(at.ID))
	if !ok {
		return nil, ledger.NotFound("webhook", at.ID)
	}
	return w, nil
}

// Create creates a webhook, which gets all events from now on. Errors: KindInvalid with the field, KindNotFound, KindTooLarge.
func (s *Service) Create(ctx context.Context, at api.At, in api.WebhookFields) (api.CreatedWebhook, error) {
	w := &directory.Webhook{ID: directory.WebhookID(s.NewID()), Organization: directory.OrganizationID(at.Organization)}
	if err := s.choose(at, w, &in); err != nil {
		return api.CreatedWebhook{}, err
	}
	secret, err := s.mint(w)
	if err != nil {
		return api.CreatedWebhook{}, err
	}
	if _, err := s.put(ctx, at, w, nil); err != nil {
		return api.CreatedWebhook{}, err
	}
	at.ID = string(w.ID)
	made, err := s.Get(ctx, at, api.None{})
	return api.CreatedWebhook{Webhook: made, Secret: api.Secret(secret.Reveal())}, err
}

// choose validates the fields and sets them on a webhook.
func (s *Service) choose(at api.At, w *directory.Webhook, in *api.WebhookFields) error {
	before, listed := w.URL, w.Attributes
	w.WebhookFields = directory.WebhookFields(*in)
	w.Name, w.URL = strings.TrimSpace(w.Name), strings.TrimSpace(w.URL)
	if err := cmp.Or(directory.ValidateText("name", w.Name), w.Validate()); err != nil {
		return err
	}
	if w.URL != before { // another receiver has had none of them
		listed = nil
	}
	if err := disclosure.CheckList(at, w.Attributes, listed); err != nil {
		return err
	}
	if w.WantsLogs() && !at.Has("logs:read") {
		return directory.Errorf(directory.KindForbidden, "types", "to have the logs sent, one must be able to read them")
	}
	u, err := url.Parse(w.URL)
	switch {
	case err != nil || u.Host == "" || u.Fragment != "" || u.Scheme != "https" && !s.Dev:
		return directory.Errorf(directory.KindInvalid, "url", "the address must begin with https and have no fragment (#)")
	case u.User != nil && w.URL != before: // an existing webhook can still be paused
		return directory.Errorf(directory.KindInvalid, "url", "the address must not contain a user name or password: use the signature to authenticate events")
	}
	return nil
}

// mint gives a webhook a new secret.
func (s *Service) mint(w *directory.Webhook) (seal.Secret, error) {
	key, err := base64.RawURLEncoding.DecodeString(seal.RandomText(32))
	if err != nil {
		return seal.Secret{}, err
	}
	secret := seal.NewSecret(prefixSecret + base64.StdEncoding.EncodeToString(key)) // which is all that some libraries read
	sealed, err := s.Keyring.Seal(s.place(w), secret)
	w.Secret = sealed
	return secret, err
}

func (s *Service) place(w *directory.Webhook) seal.Place {
	return w.ID.SecretRow().In(s.Identity.Region, s.Identity.Cluster, w.Organization)
}

// put stores a webhook if its version is current, and moves it to another position if one is given.
func (s *Service) put(ctx context.Context, at api.At, w *directory.Webhook, from *directory.EventPosition) (command.Result, error) {
	p := &command.PutWebhook{ID: w.ID, ExpectVersion: w.Version, WebhookFields: w.WebhookFields, Secret: w.Secret, Previous: w.Previous}
	if from != nil {
		p.Moves, p.From = true, *from
	}
	return s.Propose(ctx, at, p)
}

// change changes a copy of the current record, and retries after a conflict.
func (s *Service) change(ctx context.Context, at api.At, change func(*directory.Webhook) (*directory.EventPosition, error)) (api.Webhook, error) {
	err := ledger.RetryIfStale(func() error {
		present, err := s.find(ctx, at)
		if err != nil {
			return err
		}
		next := *present
		from, err := change(&next)
		if err != nil {
			return err
		}
		_, err = s.put(ctx, at, &next, from)
		return err
	})
	if err != nil {
		return api.Webhook{}, err
	}
	return s.Get(ctx, at, api.None{})
}

// Update changes the named fields of a webhook. Errors: KindInvalid with the field, KindNotFound.
func (s *Service) Update(ctx context.Context, at api.At, in api.Patch[api.WebhookFields]) (api.Webhook, error) {
	return s.change(ctx, at, func(w *directory.Webhook) (*directory.EventPosition, error) {
		chosen, err := ledger.ApplyPatch(in, api.WebhookFields(w.WebhookFields))
		if err != nil {
			return nil, err
		}
		return nil, s.choose(at, w, &chosen)
	})
}

// RotateSecret gives a webhook a new secret, which is returned only once. The old secret also signs until FinishRotation. Errors: KindNotFound;
// KindConflict during a rotation.
func (s *Service) RotateSecret(ctx context.Context, at api.At, _ api.None) (made api.CreatedWebhook, err error) {
	made.Webhook, err = s.change(ctx, at, func(w *directory.Webhook) (*directory.EventPosition, error) {
		if len(w.Previous) > 0 {
			return nil, directory.Errorf(directory.KindConflict, "", "the last rotation of this secret is not finished")
		}
		w.Previous = w.Secret
		secret, err := s.mint(w)
		made.Secret = api.Secret(secret.Reveal())
		return nil, err
	})
	return made, err
}

// FinishRotation ends the overlap of two secrets. Errors: KindNotFound.
func (s *Service) FinishRotation(ctx context.Context, at api.At, _ api.None) (api.Webhook, error) {
	return s.change(ctx, at, func(w *directory.Webhook) (*directory.EventPosition, error) {
		w.Previous = nil
		return nil, nil
	})
}

// Replay moves a webhook to another position. Errors: KindInvalid, KindNotFound; KindGone for expired events; KindConflict if there is no refused
// event to skip.
func (s *Service) Replay(ctx context.Context, at api.At, in api.WebhookReplay) (api.Webhook, error) {
	return s.change(ctx, at, func(w *directory.Webhook) (*directory.EventPosition, error) {
		if in.Skip == (in.After != "") {
			return nil, directory.Errorf(directory.KindInvalid, "after", "say after which event it goes on, or that it skips the one that is refused")
		}
		if in.Skip && w.Failing == 0 {
			return nil, directory.Errorf(directory.KindConflict, "skip", "no event is refused that could be passed over")
		}
		place := api.At{Organization: at.Organization}
		from, err := s.Events.Place(ctx, place, cmp.Or(in.After, events.Cursor(w.Cursor)))
		if err != nil {
			return nil, err
		}
		page, err := s.Events.After(ctx, place, from, events.Want{Size: 1, Logs: w.WantsLogs()})
		if err == nil && in.Skip && len(page.Events) > 0 {
			from = page.Events[0].Place
		}
		return &from, err
	})
}

// Delete removes a webhook. Errors: KindNotFound.
func (s *Service) Delete(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, at, &command.DeleteWebhook{ID: directory.WebhookID(at.ID)})
	return api.None{}, err
}

// typeTest is the type of a test event.
const typeTest = "webhook.test"

// Test sends a test event, and returns the response. Errors: KindNotFound.
func (s *Service) Test(ctx context.Context, at api.At, _ api.None) (api.Delivery, error) {
	w, err := s.find(ctx, at)
	if err != nil {
		return api.Delivery{}, err
	}
	test := events.Placed{Event: api.Event{Type: typeTest, Time: s.Now().UTC(), Organization: at.Organization, ID: "test." + s.NewID()}}
	return showDelivery(s.try(ctx, w, &test, new(passing))), nil
}
