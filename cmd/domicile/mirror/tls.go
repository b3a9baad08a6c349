package mirror

import (
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"

	"domicile/internal/loopback"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// checkTLSIsChosen rejects the driver's default for a database on another machine. That default verifies nothing and falls back to
// plain text, so anyone on the network path could pose as the database and receive the users' data.
func checkTLSIsChosen(config *pgx.ConnConfig) error {
	_, query, _ := strings.CutLast(config.ConnString(), "?")
	if parameters, _ := url.ParseQuery(query); parameters.Get("sslmode") != "" || os.Getenv("PGSSLMODE") != "" {
		return nil
	}
	attempts := append([]*pgconn.FallbackConfig{{Host: config.Host, TLSConfig: config.TLSConfig}}, config.Fallbacks...)
	if slices.ContainsFunc(attempts, func(a *pgconn.FallbackConfig) bool { return a.TLSConfig == nil && !isLocalHost(a.Host) }) {
		return errors.New("the URL must have an sslmode, because the database is on another machine. " +
			"Add sslmode=verify-full or, if you trust the network, sslmode=prefer")
	}
	return nil
}

func isLocalHost(host string) bool {
	isSocketDirectory := strings.HasPrefix(host, "/")
	return isSocketDirectory || loopback.IsHost(host)
}
