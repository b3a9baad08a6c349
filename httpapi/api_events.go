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
	// streamLifetime is the maximum duration of an event stream. Clients of server-sent events reconnect automatically.
	streamLifetime = time.Minute
	// streamWait is how many seconds a stream can be idle before the server sends the current feed position. This keeps
	// proxies from closing the connection.
	streamWait = 15
)

// feedOperations lists the IDs of the operations that return events.
var feedOperations = []string{
	api.Do.ListEvents.Spec.ID, api.Do.GetSnapshot.Spec.ID, api.Do.Region.ListEvents.Spec.ID, api.Do.Region.GetSnapshot.Spec.ID,
}

const mediaStream = "text/event-stream"

// eventStreamHandler returns a handler that streams server-sent events if the client accepts them. Otherwise it calls the
// given handler, which returns a single page of events.
func (srv *server) eventStreamHandler(r *openapi.Route, page openapi.Handler) openapi.Handler {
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
		if err := r.DecodeInput(c, &query); err != nil {
			return err
		}
		if last := c.GetHeader("Last-Event-ID"); last != "" {
			query.After, query.Last = last, 0
		}
		query.Wait = 0
		first, err := api.Run(c.Request.Context(), srv.Console, list, call, query)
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
		for events := first; !srv.Console.Events.IsStopped(); {
			for _, event := range events.Events {
				data, _ := json.Marshal(event)
				if _, err := fmt.Fprintf(w, "id: %s\nevent: %s\ndata: %s\n\n", event.ID, event.Type, data); err != nil {
					return nil // the client disconnected
				}
			}
			if n := len(events.Events); n == 0 || events.Events[n-1].ID != events.Next { // Send the position to resume from.
				if _, err := fmt.Fprintf(w, "id: %s\n\n", events.Next); err != nil {
					return nil // the client disconnected
				}
			}
			if events, err = api.Run(ctx, srv.Console, list, call, api.EventQuery{
				After: events.Next, Wait: streamWait, Logs: query.Logs, SkipSessions: query.SkipSessions,
			}); err != nil {
				return nil // the client will see the error when it reconnects
			}
			if openapi.Reauthorize(c) != nil {
				return nil
			}
		}
		return nil // this node is stopping, so the client reconnects to another one
	}
}
