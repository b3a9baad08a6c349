package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/pause"
)

func newEventsCommand() *cobra.Command {
	t := new(target)
	return group("events", "What changes in a region, as applications hear of it", t, newEventsTailCommand(t))
}

func newEventsTailCommand(t *target) *cobra.Command {
	var after string
	var once, logs bool
	var last int
	cmd := &cobra.Command{
		Use: "tail", Short: "Show events as they happen", Args: Arguments(cobra.NoArgs),
		Long: "Shows the last events of the region, or of one organization, and then what happens: one event in each line, and with -o json the event itself.\n" +
			"--after goes on after an event that you have; --after oldest begins with the first that is kept.",
		Example: "domicile events tail --of acme",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, path, err := t.find(cmd, api.Do.Region.ListEvents.Row, nil)
			if err != nil {
				return err
			}
			names := names{client: c, known: make(map[string]string)}
			begins := !cmd.Flags().Changed("after")
			for cmd.Context().Err() == nil {
				query := url.Values{"after": {after}}
				if begins {
					query.Set("last", strconv.Itoa(last))
				}
				if logs {
					query.Set("logs", "true")
				}
				if !once {
					query.Set("wait", "25")
				}
				var page api.Events
				err := c.call(cmd.Context(), http.MethodGet, path+"?"+query.Encode(), nil, &page)
				if refused, isRefused := errors.AsType[*apiError](err); err != nil && (once || isRefused && refused.Status < http.StatusInternalServerError) {
					return err
				} else if err != nil { // the region comes back
					if cmd.Context().Err() == nil {
						_, _ = fmt.Fprintln(cmd.ErrOrStderr(), err)
					}
					_ = pause.For(cmd.Context(), 2*time.Second)
					continue
				}
				begins = false
				names.learn(page.Events)
				for i := range page.Events {
					line := ""
					if t.IsJSON() {
						raw, _ := json.Marshal(&page.Events[i])
						line = string(visibleJSON(raw))
					} else {
						line = names.line(cmd.Context(), &page.Events[i], t.owner == "")
					}
					if _, err := fmt.Fprintln(cmd.OutOrStdout(), line); err != nil {
						return err
					}
				}
				if after = page.Next; once && !page.More {
					return nil
				}
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&t.owner, "of", "", "organization whose events (the whole region's when not given)")
	cmd.Flags().StringVar(&after, "after", "latest", "id of the last event that you have")
	cmd.Flags().BoolVar(&logs, "logs", false, "with the rows of the organization's audit log and sign-ins")
	cmd.Flags().IntVar(&last, "last", 10, "without --after: how many events to begin with")
	cmd.Flags().BoolVar(&once, "once", false, "show what there is, and end")
	return cmd
}

// names looks up the display names for the ids in events.
type names struct {
	*client
	known map[string]string // by path
}

func pathOfOrganization(e *api.Event) string {
	return api.OrganizationsPath + "/" + url.PathEscape(e.Organization)
}

func pathOfUser(e *api.Event) string {
	return pathOfOrganization(e) + "/users/" + url.PathEscape(e.User.ID)
}

// learn caches names from events that have them, because the user may be deleted soon after.
func (n names) learn(events []api.Event) {
	for i := range events {
		if e := &events[i]; e.User != nil && e.User.UserName != "" {
			n.known[pathOfUser(e)] = e.User.UserName
		}
	}
}

// of returns a field of the resource at a path, or other if it cannot be read.
func (n names) of(ctx context.Context, path, field, other string) string {
	if n.known[path] == "" {
		var found map[string]any
		_ = n.call(ctx, http.MethodGet, path, nil, &found)
		name, _ := found[field].(string)
		n.known[path] = cmp.Or(name, other)
	}
	return n.known[path]
}

// line formats an event for people.
func (n names) line(ctx context.Context, e *api.Event, region bool) string {
	var about []string
	add := func(what string) {
		if what != "" {
			about = append(about, what)
		}
	}
	if e.User != nil {
		add(n.of(ctx, pathOfUser(e), "user_name", e.User.ID))
	}
	if e.Group != nil {
		add("group " + e.Group.DisplayName)
	}
	if e.Team != nil {
		add("team " + e.Team.Name)
	}
	if add(e.Role); e.Type == "role.changed" && e.Role == "" {
		add("no role")
	}
	about = append(about, e.Roles...)
	add(e.Name)
	if e.Log != nil {
		add(e.Log.Subject)
		add(e.Log.Detail)
	}
	if region && e.Name == "" {
		add("at " + n.of(ctx, pathOfOrganization(e), "slug", e.Organization))
	}
	return fmt.Sprintf("%s  %-20s  %s  (%s)", second(e.Time), e.Type, visible(strings.Join(about, ", ")), e.ID)
}

func newWebhookCommand() *cobra.Command {
	t, do := new(target), api.Do.Region
	n := noun[api.CreatedWebhook]{
		target: t, columns: "NAME name, URL url, TYPES types, PAUSED paused, FAILING SINCE failing_since, GONE SINCE gone_since, ID id",
		none: "No webhooks.", first: "secret, id, name, url",
		more: func(w *api.CreatedWebhook) (rows [][]string) {
			for _, try := range w.Tries {
				rows = append(rows, []string{"try", fmt.Sprintf("%s  %s %s: %s", second(try.Time), try.Type, try.Event, answered(&try))})
			}
			return rows
		},
	}
	cmd := group("webhook", "Addresses that events are sent to", t,
		show(n, "create", do.CreateWebhook, "Have events sent to an address, and show the secret, this once", "domicile webhook create --name Product --to https://product.example/events --type user."),
		list(n, "list", do.ListWebhooks, "List webhooks"), show(n, "get", do.GetWebhook, "Show a webhook and its last deliveries"),
		show(n, "update", do.UpdateWebhook, "Change a webhook; what no flag names stays", "domicile webhook update WEBHOOK-ID --paused"),
		show(n, "rotate-secret", do.RotateWebhookSecret, "Give a webhook a new secret; the one before signs too"),
		show(n, "finish-rotation", do.FinishWebhookRotation, "Sign with the newest secret only"),
		show(n, "replay", do.ReplayWebhook, "Go on after another event, or pass over the one that is refused"),
		testWebhookCommand(noun[api.Delivery]{target: t}),
		say(t, "delete", do.DeleteWebhook, "Delete a webhook", "Webhook %s is deleted."))
	cmd.PersistentFlags().StringVar(&t.owner, "of", "", "organization whose events (the whole region's when not given)")
	return cmd
}

// answered describes a receiver's response.
func answered(try *api.Delivery) string {
	if try.Status == 0 {
		return cmp.Or(try.Problem, "no answer")
	}
	return strings.TrimSpace(fmt.Sprint(try.Status, " ", try.Problem))
}

func testWebhookCommand(n noun[api.Delivery]) *cobra.Command {
	o := api.Do.Region.TestWebhook
	cmd := commandFor("test", o.Row, "Send a test event", func(cmd *cobra.Command, args []string, _ any) error {
		tried, err := call(n.target, cmd, o, args, nil)
		if err != nil {
			return err
		}
		if err := n.print(cmd, &tried); err != nil {
			return err
		}
		if tried.Status < 200 || tried.Status > 299 {
			return fmt.Errorf("the event was not taken: %s", answered(&tried))
		}
		return nil
	})
	cmd.Long = "Sends a test event, and shows the answer. The exit status is 0 where the receiver took it, and 1 where it did not."
	return cmd
}
