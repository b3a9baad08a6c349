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

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/service/disclosure"
	"domicile/service/ledger"
)

// Deps holds the dependencies of a Service.
type Deps struct {
	ledger.Ledger
	Events   *events.Service
	Keyring  *seal.Keyring
	Identity seal.Identity // binds encrypted secrets to this region and cluster
	HTTP     *http.Client  // client that enforces the egress restrictions
	Dev      bool          // allow plain HTTP URLs
	NewID    func() string
	Now      func() time.Time
	// Mentions looks up the resources whose IDs appear in an audit row, so that a log stream has the same names as the audit log.
	Mentions func(*state.View, *state.Organization, *directory.AuditRow) []api.Mention
}

// Service manages webhooks and delivers events to them. It is safe for concurrent use. Its errors are of type
// *directory.Error.
type Service struct {
	Deps
	*senderSet
}

// New creates a Service.
func New(deps Deps) *Service { return &Service{Deps: deps, senderSet: newSenderSet()} }

// Operations returns the API operations for organization webhooks and region webhooks.
func (s *Service) Operations() (all []api.Handler) {
	for _, do := range []api.WebhookOperations{api.Do.WebhookOperations, api.Do.Region.WebhookOperations} {
		all = append(all,
			api.Bind(do.CreateWebhook, s.Create), api.Bind(do.ListWebhooks, s.List), api.Bind(do.GetWebhook, s.Get),
			api.Bind(do.UpdateWebhook, s.Update),
			api.Bind(do.DeleteWebhook, s.Delete), api.Bind(do.RotateWebhookSecret, s.RotateSecret),
			api.Bind(do.FinishWebhookRotation, s.FinishRotation),
			api.Bind(do.ReplayWebhook, s.Replay), api.Bind(do.TestWebhook, s.SendTestEvent))
	}
	return all
}

func toAPIFields(w *directory.Webhook) api.WebhookFields {
	return api.WebhookFields{
		Name: w.Name, URL: w.URL, Types: w.Types, Paused: w.Paused, Attributes: w.Attributes,
		Format: string(w.Format), HeaderName: w.HeaderName,
		OAuthTokenURL: w.OAuth.TokenURL, OAuthClientID: w.OAuth.ClientID, OAuthScope: w.OAuth.Scope,
	}
}

func toAPIWebhook(view *state.View, w *directory.Webhook, now directory.Time) api.Webhook {
	out := api.Webhook{
		ID:                   string(w.ID),
		WebhookFields:        toAPIFields(w),
		Rotating:             len(w.Previous) > 0,
		HasHeaderValue:       len(w.HeaderValue) > 0,
		HasOAuthClientSecret: len(w.ClientSecret) > 0,
		Cursor:               events.FormatCursor(w.Cursor),
		FailingSince:         w.Failing.UTCOrNil(),
		GoneSince:            w.Gone.UTCOrNil(),
		ResumeAt:             w.Resume.UTCOrNil(),
		CreatorLeft:          view.HasCreatorLeft(w.Organization, w.Authors, now),
		Created:              w.Created.UTC(),
		Modified:             w.Modified.UTC(),
	}
	if w.Pruned.Count > 0 {
		out.Pruned = &api.PrunedEntries{Count: w.Pruned.Count, Last: w.Pruned.Last.UTC()}
	}
	for _, d := range slices.Backward(w.Deliveries) {
		out.Deliveries = append(out.Deliveries, toAPIDelivery(d))
	}
	for _, o := range slices.Backward(w.RecentOutages(now)) {
		out.Outages = append(out.Outages, api.WebhookOutage{
			Began: o.Began.UTC(), Ended: o.Ended.UTC(), Status: o.Status, Problem: o.Problem, Skipped: o.Skipped,
		})
	}
	return out
}

func toAPIDelivery(d directory.Delivery) api.Delivery {
	out := api.Delivery{
		Type: d.Type, Time: d.At.UTC(), Status: d.Status, DurationMillis: d.DurationMillis, Problem: d.Problem, Entries: d.Entries,
	}
	if d.Type != typeTest {
		out.ID, out.Event = formatDeliveryID(&d), events.FormatCursor(d.Event)
	}
	return out
}

// List returns an organization's webhooks, or the region's webhooks if the call names no organization.
func (s *Service) List(ctx context.Context, call api.Call, _ api.None) (api.Webhooks, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Webhooks{}, err
	}
	if call.Organization != "" {
		if _, err := ledger.FindOrganization(view, call); err != nil {
			return api.Webhooks{}, err
		}
	}
	webhooks := view.WebhooksOf(directory.OrganizationID(call.Organization))
	return api.Webhooks{Webhooks: collections.Map(slices.Collect(webhooks), func(w *directory.Webhook) api.Webhook {
		return redactURLs(call, toAPIWebhook(view, w, s.timestamp()))
	})}, nil
}

// Get returns a webhook, or a KindNotFound error if it does not exist.
func (s *Service) Get(ctx context.Context, call api.Call, _ api.None) (api.Webhook, error) {
	view, w, err := s.find(ctx, call)
	if err != nil {
		return api.Webhook{}, err
	}
	out := toAPIWebhook(view, w, s.timestamp())
	blocker, err := s.findBlocker(ctx, w)
	if blocker != nil {
		out.BlockedBy = &blocker.BlockingEvent
	}
	return redactURLs(call, out), err
}

// redactURLs leaves only the origins of the URLs for a console link that cannot change the webhook. Many receivers take their token from
// the URL's path or query, which a redirect may repeat.
func redactURLs(call api.Call, w api.Webhook) api.Webhook {
	if !call.ViaConsoleLink || call.Can(api.Do.UpdateWebhook.Spec.Needs()) {
		return w
	}
	w.URL, w.OAuthTokenURL = redactURL(w.URL), redactURL(w.OAuthTokenURL)
	for i := range w.Deliveries {
		w.Deliveries[i].Problem = redactProblem(w.Deliveries[i].Status, w.Deliveries[i].Problem)
	}
	for i := range w.Outages {
		w.Outages[i].Problem = redactProblem(w.Outages[i].Status, w.Outages[i].Problem)
	}
	return w
}

func redactProblem(status int, problem string) string {
	if isRedirect := status/100 == 3; isRedirect {
		return redactURL(problem)
	}
	return problem
}

func redactURL(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return ""
	}
	return u.Scheme + "://" + u.Host + "/…"
}

func (s *Service) find(ctx context.Context, call api.Call) (*state.View, *directory.Webhook, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	w, ok := view.Webhook(directory.OrganizationID(call.Organization), directory.WebhookID(call.ID))
	if !ok {
		return nil, nil, ledger.NotFoundError("webhook", call.ID)
	}
	return view, w, nil
}

// Create creates a webhook, which receives only future events. It fails with KindInvalid if a field is invalid,
// KindNotFound if the organization does not exist, and KindTooLarge if there are too many webhooks.
func (s *Service) Create(ctx context.Context, call api.Call, in api.WebhookInput) (api.CreatedWebhook, error) {
	w := &directory.Webhook{ID: directory.WebhookID(s.NewID()), Organization: directory.OrganizationID(call.Organization)}
	if err := s.applyFields(call, w, &in); err != nil {
		return api.CreatedWebhook{}, err
	}
	secret, err := s.generateSecret(w)
	if err != nil {
		return api.CreatedWebhook{}, err
	}
	if _, err := s.put(ctx, call, w, replay{}); err != nil {
		return api.CreatedWebhook{}, err
	}
	call.ID = string(w.ID)
	created, err := s.Get(ctx, call, api.None{})
	return api.CreatedWebhook{Webhook: created, Secret: api.Secret(secret.Reveal())}, err
}

// applyFields validates the fields and sets them on a webhook.
func (s *Service) applyFields(call api.Call, w *directory.Webhook, in *api.WebhookInput) error {
	old := w.WebhookFields
	oldURL, oldAttributes := old.URL, old.Attributes
	w.WebhookFields = directory.WebhookFields{
		Name: strings.TrimSpace(in.Name), URL: strings.TrimSpace(in.URL), Types: in.Types, Paused: in.Paused, Attributes: in.Attributes,
		Format: directory.StreamFormat(in.Format), HeaderName: in.HeaderName, OAuth: toStreamOAuth(in, old.OAuth),
	}
	if err := cmp.Or(directory.ValidateText("name", w.Name), w.Validate(),
		s.applyHeader(w, old.HeaderName, string(in.HeaderValue)), s.applyOAuth(w, &old, string(in.OAuthClientSecret))); err != nil {
		return err
	}
	if w.URL != oldURL { // a new receiver has not been granted any attributes yet
		oldAttributes = nil
	}
	if err := disclosure.ValidateAttributeListChange(call, w.Attributes, oldAttributes); err != nil {
		return err
	}
	if w.IsStream() && !call.HasScope("logs:read") { // Whatever its types, a stream names actors as the audit log does.
		return directory.Errorf(directory.KindForbidden, "format", "a log stream requires the logs:read permission")
	}
	if w.SubscribesToLogs() && !call.HasScope("logs:read") {
		return directory.Errorf(directory.KindForbidden, "types",
			"subscribing to log events requires the logs:read permission")
	}
	u, err := url.Parse(w.URL)
	switch {
	case err != nil || u.Host == "" || u.Fragment != "" || u.Scheme != "https" && !s.Dev:
		return directory.Errorf(directory.KindInvalid, "url",
			"the URL must start with https:// and must not contain a fragment (#)")
	case u.User != nil && w.URL != oldURL:
		// Check only new URLs, so that an existing webhook with credentials in its URL can still be paused.
		return directory.Errorf(directory.KindInvalid, "url",
			"the URL must not contain a user name or password; use the signature to authenticate events")
	}
	return nil
}

// generateSecret creates and returns a new secret. It stores an encrypted copy in the webhook.
func (s *Service) generateSecret(w *directory.Webhook) (seal.Secret, error) {
	key, err := base64.RawURLEncoding.DecodeString(seal.RandomText(32))
	if err != nil {
		return seal.Secret{}, err
	}
	// Use standard base64, because some webhook libraries accept no other variant.
	secret := seal.NewSecret(prefixSecret + base64.StdEncoding.EncodeToString(key))
	sealed, err := s.Keyring.Seal(s.secretScope(w), secret)
	w.Secret = sealed
	return secret, err
}

func (s *Service) secretScope(w *directory.Webhook) seal.Scope {
	return w.ID.SecretRow().SealContext(s.Identity.Region, s.Identity.Cluster, w.Organization)
}

// put stores a webhook unless it has changed since it was read. The webhook's HeaderValue and ClientSecret must be new values, or empty.
func (s *Service) put(ctx context.Context, call api.Call, w *directory.Webhook, r replay) (command.Result, error) {
	p := &command.PutWebhook{
		ID: w.ID, ExpectVersion: w.Version, WebhookFields: w.WebhookFields, Secret: w.Secret, Previous: w.Previous,
		NewHeaderValue: w.HeaderValue, NewClientSecret: w.ClientSecret, Replay: r.WebhookReplay,
	}
	if r.from != nil {
		p.SetCursor, p.From = true, *r.from
	}
	return s.Propose(ctx, call, p)
}

// modify calls the change function on a copy of the current webhook and stores the result. It retries on a version
// conflict.
func (s *Service) modify(ctx context.Context, call api.Call, change func(*directory.Webhook) (replay, error)) (api.Webhook, error) {
	err := ledger.RetryIfStale(func() error {
		_, current, err := s.find(ctx, call)
		if err != nil {
			return err
		}
		next := *current
		next.HeaderValue, next.ClientSecret = nil, nil // The ledger decides whether the stored values stay.
		r, err := change(&next)
		if err != nil {
			return err
		}
		_, err = s.put(ctx, call, &next, r)
		return err
	})
	if err != nil {
		return api.Webhook{}, err
	}
	return s.Get(ctx, call, api.None{})
}

// Update applies a patch to a webhook. It fails with KindInvalid if a field is invalid, and KindNotFound if the webhook
// does not exist.
func (s *Service) Update(ctx context.Context, call api.Call, in api.Patch[api.WebhookInput]) (api.Webhook, error) {
	return s.modify(ctx, call, func(w *directory.Webhook) (replay, error) {
		fields, err := ledger.ApplyPatch(in, api.WebhookInput{WebhookFields: toAPIFields(w)})
		if err != nil {
			return replay{}, err
		}
		return replay{}, s.applyFields(call, w, &fields)
	})
}

// RotateSecret gives a webhook a new secret, which is returned only once. Events are signed with both secrets until
// FinishRotation is called. It fails with KindNotFound if the webhook does not exist, and KindConflict if a rotation is
// in progress.
func (s *Service) RotateSecret(ctx context.Context, call api.Call, _ api.None) (rotated api.CreatedWebhook, err error) {
	rotated.Webhook, err = s.modify(ctx, call, func(w *directory.Webhook) (replay, error) {
		if len(w.Previous) > 0 {
			return replay{}, directory.Errorf(directory.KindConflict, "",
				"a secret rotation is already in progress; finish the current rotation first")
		}
		w.Previous = w.Secret
		secret, err := s.generateSecret(w)
		rotated.Secret = api.Secret(secret.Reveal())
		return replay{}, err
	})
	return rotated, err
}

// FinishRotation removes the previous secret, so that events are signed only with the new one. It fails with
// KindNotFound if the webhook does not exist.
func (s *Service) FinishRotation(ctx context.Context, call api.Call, _ api.None) (api.Webhook, error) {
	return s.modify(ctx, call, func(w *directory.Webhook) (replay, error) {
		w.Previous = nil
		return replay{}, nil
	})
}

// Delete removes a webhook. It fails with KindNotFound if the webhook does not exist.
func (s *Service) Delete(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteWebhook{ID: directory.WebhookID(call.ID)})
	return api.None{}, err
}

// typeTest is the type of a test event.
const typeTest = "webhook.test"

// SendTestEvent sends a test event and returns the result of the attempt. It fails with KindNotFound if the webhook does not
// exist.
func (s *Service) SendTestEvent(ctx context.Context, call api.Call, _ api.None) (api.Delivery, error) {
	_, w, err := s.find(ctx, call)
	if err != nil {
		return api.Delivery{}, err
	}
	test := events.PositionedEvent{
		Event: api.Event{Type: typeTest, Time: s.Now().UTC(), Organization: call.Organization, ID: "test." + s.NewID()},
	}
	if w.IsStream() {
		b := newBatch(w, s.Now())
		b.add(&api.StreamEntry{Event: test.Event, Message: "This is a test of the log stream."})
		return toAPIDelivery(s.attempt(ctx, w, directory.Delivery{Type: typeTest}, b.payload(), new(expediteState))), nil
	}
	return toAPIDelivery(s.deliver(ctx, w, &test, new(expediteState))), nil
}
