package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/mirror"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/text"
)

// mirrorFlags holds the flags that select the PostgreSQL database for "domicile mirror": a file with the database URL,
// and a schema name.
type mirrorFlags struct{ file, name string }

func (s *mirrorFlags) openDatabase() (*mirror.Database, error) {
	if strings.Contains(s.file, "://") {
		return nil, UsageErrorf("--to-file must name a file that contains the URL. Do not pass the URL directly, because other users can see command-line arguments")
	}
	if !mirror.SchemaName.MatchString(s.name) {
		return nil, UsageErrorf("--schema must contain only lowercase letters, digits and underscores, and be at most 63 characters long (for example, domicile_eu)")
	}
	address, err := seal.ReadTokenFile(s.file)
	if err != nil {
		return nil, err
	}
	database, err := mirror.NewDatabase(address, s.name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.file, err)
	}
	return database, nil
}

func newMirrorCommand() *cobra.Command {
	t := new(target)
	schema := new(mirrorFlags)
	m := new(mirror.Mirror)
	cmd := &cobra.Command{
		Use:     "mirror",
		Short:   "Mirror organizations, users, teams and roles to your PostgreSQL database",
		Args:    ValidateArgs(cobra.NoArgs),
		Long:    "Keeps the tables organizations, people, teams, memberships and roles in sync with the region. The command creates the\ntables, loads a snapshot, and then follows the event feed. After a restart, it resumes where it left off. It retries\nwhile the region or the database is unavailable. --token-file must contain an API key with the events:read permission.",
		Example: "domicile mirror --to-file postgres-url --url https://us.example.com --token-file mirror.key",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := t.client()
			if err != nil {
				return err
			}
			// A new schema accepts the data of any region.
			if err := announceContext(cmd); err != nil {
				return err
			}
			if m.Database, err = schema.openDatabase(); err != nil {
				return err
			}
			if m.Once {
				m.RetryTimeout = cmp.Or(m.RetryTimeout, time.Minute)
			}
			m.Feed, m.Log = eventFeed{c}, slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
			if t.IsJSON() {
				m.Log = slog.New(slog.NewJSONHandler(cmd.ErrOrStderr(), nil))
			}
			return m.Run(cmd.Context())
		},
	}
	t.addFlags(cmd)
	cmd.PersistentFlags().StringVar(&schema.file, "to-file", "",
		"`file` that contains the database URL, in the form postgres://USER:PASSWORD@HOST/DATABASE?sslmode=verify-full")
	cmd.PersistentFlags().StringVar(&schema.name, "schema", "domicile",
		"database schema for the tables; each region needs a separate schema")
	_ = cmd.MarkPersistentFlagRequired("to-file")
	cmd.Flags().StringVar(&m.Of, "of", "", "mirror only this organization (default: all)")
	cmd.Flags().BoolVar(&m.Once, "once", false, "exit when the tables are up to date")
	durationVar(cmd.Flags(), &m.RetryTimeout, "give-up-after",
		"exit with an error after retrying for this long (default: never, or 1m with --once)")
	cmd.AddCommand(newMirrorStatusCommand(t, schema))
	return cmd
}

func newMirrorStatusCommand(t *target, schema *mirrorFlags) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use: "status", Short: "Show how far the tables lag behind the region", Args: ValidateArgs(cobra.NoArgs),
		Long:    "Shows the lag by querying the database, without contacting the region. Every ten seconds, a running mirror\nrecords that the tables are up to date, even if there are no new events.",
		Example: "domicile mirror status --to-file postgres-url --max-behind 1m",
		RunE: func(cmd *cobra.Command, _ []string) error {
			database, err := schema.openDatabase()
			if err != nil {
				return err
			}
			defer database.Close()
			state, err := database.ReadState(cmd.Context())
			if err != nil {
				return err
			}
			if state.Position == "" {
				return fmt.Errorf("schema %s does not contain a snapshot yet", schema.name)
			}
			lag := time.Duration(state.Behind * float64(time.Second)).Round(time.Millisecond)
			err = t.print(cmd.OutOrStdout(), state, table{rows: [][]string{
				{"copy of", mirror.DescribeFeed(&state.EventSource)},
				{"attributes", cmp.Or(strings.Join(state.Attributes, ", "), "none")},
				{"position", state.Position},
				{"as of", formatTimeWithSeconds(state.AsOf)},
				{"behind", "at most " + lag.String()},
			}})
			if err == nil && limit > 0 && lag > limit {
				return fmt.Errorf("the tables' lag may be as high as %s, which exceeds the limit of %s", lag, limit)
			}
			return err
		},
	}
	durationVar(cmd.Flags(), &limit, "max-behind", "fail if the tables may lag by more than this duration, such as 1m")
	return cmd
}

// eventFeed implements mirror.Feed using a region's API.
type eventFeed struct{ *client }

func feedPath(organization, suffix string) string {
	if organization == "" {
		return api.Base + "/events" + suffix
	}
	return api.OrganizationsPath + "/" + url.PathEscape(organization) + "/events" + suffix
}

// FindOrganization implements mirror.Feed.
func (f eventFeed) FindOrganization(ctx context.Context, name string) (string, error) {
	if id, _ := text.ParseSlug(name); organizationIDPattern.MatchString(id) {
		return id, nil
	}
	found, err := f.resolveOrganization(ctx, name)
	if _, notFound := errors.AsType[organizationNotFoundError](err); notFound ||
		errors.Is(err, errSlugLookupForbidden) || errors.As(err, new(usageError)) {
		return "", mirror.PermanentError{Err: err}
	}
	return path.Base(found), markPermanentIfClientError(err)
}

// FetchSource implements mirror.Feed.
func (f eventFeed) FetchSource(ctx context.Context, organization string) (source api.EventSource, err error) {
	err = f.call(ctx, http.MethodGet, feedPath(organization, "/source"), nil, &source)
	switch {
	case errorStatus(err) == http.StatusForbidden && organization == "":
		err = fmt.Errorf("%w (mirroring requires the events:read permission. If the API key is limited to one organization, also specify --of)", err)
	case err == nil && source.Cluster == "":
		err = fmt.Errorf("the response from %s has no cluster ID; check that this is the URL of a region", f.base)
	}
	return source, markPermanentIfClientError(err)
}

// markPermanentIfClientError marks an API error as permanent if retrying cannot fix it. A permanent error stops the
// mirror. Other errors are returned unchanged.
func markPermanentIfClientError(err error) error {
	if status := errorStatus(err); status/100 == 4 && status != http.StatusRequestTimeout &&
		status != http.StatusTooManyRequests {
		return mirror.PermanentError{Err: err}
	}
	return err
}

// OpenSnapshot implements mirror.Feed.
func (f eventFeed) OpenSnapshot(ctx context.Context, organization string) (io.ReadCloser, error) {
	return f.openStream(ctx, feedPath(organization, "/snapshot"))
}

// FetchEvents implements mirror.Feed.
func (f eventFeed) FetchEvents(
	ctx context.Context, organization, after string, wait time.Duration,
) (page api.Events, err error) {
	query := url.Values{"after": {after}, "page_size": {"1000"}, "wait": {strconv.Itoa(int(wait.Seconds()))}}
	err = f.call(ctx, http.MethodGet, feedPath(organization, "?"+query.Encode()), nil, &page)
	if status := errorStatus(err); status == http.StatusGone || status == http.StatusBadRequest {
		// The feed position has expired or is invalid.
		return page, mirror.ErrMissed
	}
	return page, err
}
