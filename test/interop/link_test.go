package interop

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"domicile/test/example"
)

// The link.sql script links each user to exactly one row in the application's users table, even under concurrent
// requests. It handles failures as the manual describes.
func TestLinkSQL_linksEachUserToOneRow(t *testing.T) {
	database := example.StartDatabase(t)
	userOf := func(issuer, subject, customer, email string) string {
		db, err := pgx.Connect(t.Context(), database)
		if err != nil {
			return err.Error()
		}
		defer db.Close(t.Context())
		claims := map[string]any{"iss": issuer, "sub": subject, "email": email, "email_verified": true}
		if subject == "alan" {
			claims["reference_id"] = "2"
		}
		if customer != "" {
			claims["organization"] = map[string]any{"reference_id": customer}
		}
		var id int
		if err := db.QueryRow(t.Context(), "SELECT id FROM user_of($1)", claims).Scan(&id); err != nil {
			return err.Error()
		}
		return fmt.Sprintf("row %d.", id)
	}
	for _, login := range []string{"ada", "alan", "newcomer"} {
		var wait sync.WaitGroup
		rows := make([]string, 8)
		for i := range rows {
			wait.Go(func() { rows[i] = userOf("us", login, "1", login+"@acme.example") })
		}
		wait.Wait()
		for _, row := range rows {
			if row != rows[0] || !strings.HasPrefix(row, "row ") || (row == "row 1.") != (login == "ada") ||
				(row == "row 2.") != (login == "alan") {
				t.Fatalf("%s got %q", login, rows)
			}
		}
	}
	for _, c := range []struct{ name, issuer, subject, customer, want string }{
		{"another user with the email address of a linked row", "us", "other", "1", "query returned no rows"},
		{"the same subject of another issuer", "eu", "ada", "1", "query returned no rows"},
		{"an organization without a reference ID", "us", "other", "", `null value in column "customer_id"`},
		{"the user who is linked to the row", "us", "ada", "1", "row 1."},
	} {
		if got := userOf(c.issuer, c.subject, c.customer, "ada@acme.example"); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}
