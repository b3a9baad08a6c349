package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

const (
	// streamLifetime is how long one answer goes on. Clients of server-sent events come again by themselves.
	streamLifetime = time.Minute
	// streamWait is the longest silence, in seconds; a comment then keeps proxies from hanging up.
	streamWait = 15
)

// feedOperations are the operations whose answers tell of events.
var feedOperations = []string{api.Do.ListEvents.ID, api.Do.GetSnapshot.ID, api.Do.Region.ListEvents.ID, api.Do.Region.GetSnapshot.ID}

const mediaStream = "text/event-stream"

// eventsHandler answers with a page, or with a stream if that is what the client wants.
func (a *server) eventsHandler(r *openapi.Route, page openapi.Handler) openapi.Handler {
	list := api.Operation[api.EventQuery, api.Events]{Spec: r.Spec}
	return func(c *gin.Context) error {
		if !strings.Contains(c.GetHeader("Accept"), mediaStream) {
			if err := clearReadDeadline(c); err != nil {
				return err
			}
			return page(c)
		}
		call, err := openapi.ParseCall(c)
		if err != nil {
			return err
		}
		var query api.EventQuery
		if err := r.Read(c, &query); err != nil {
			return err
		}
		if last := c.GetHeader("Last-Event-ID"); last != "" {
			query.After, query.Last = last, 0
		}
		query.Wait = 0
		first, err := api.Run(c.Request.Context(), a.Console, list, call, query)
		if err != nil {
			return err
		}
		out, err := startStream(c, mediaStream)
		if err != nil {
			return err
		}
		w := flushWriter{out}
		ctx, cancel := context.WithTimeout(c.Request.Context(), streamLifetime)
		defer cancel()
		for events := first; !a.Console.Events.Stopped(); {
			for _, event := range events.Events {
				data, _ := json.Marshal(event)
				if _, err := fmt.Fprintf(w, "id: %s\nevent: %s\ndata: %s\n\n", event.ID, event.Type, data); err != nil {
					return nil //nolint:nilerr // the client has gone
				}
			}
			if len(events.Events) == 0 { // no event, but the place from where a client comes again
				if _, err := fmt.Fprintf(w, "id: %s\n\n", events.Next); err != nil {
					return nil //nolint:nilerr // the client has gone
				}
			}
			if events, err = api.Run(ctx, a.Console, list, call, api.EventQuery{After: events.Next, Wait: streamWait, Logs: query.Logs}); err != nil {
				return nil //nolint:nilerr // the client comes again and hears why
			}
			if openapi.Reauthorize(c) != nil {
				return nil
			}
		}
		return nil // and the client asks another node
	}
}
