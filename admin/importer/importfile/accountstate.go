package importfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// These lists hold the words for true and false in databases and localized spreadsheets, and the names of account
// states in common services. All entries are normalized with normalizeKeyword.
var (
	yesWords = strings.Fields("true t yes y 1 wahr ja vrai oui verdadero sí waar vero verdadeiro sim sant sand prawda")
	noWords  = strings.Fields("false f no n 0 falsch nein faux non falso onwaar nee não falskt falsk nej fałsz")

	// Users who must reset their password count as active, because passwords are not imported.
	activeWords = strings.Fields("active enabled aktiv passwordexpired passwordreset recovery")
	// In Okta, staged and provisioned accounts have never been activated.
	inactiveWords = strings.Fields("inactive disabled deactivated suspended blocked banned locked lockedout archived deleted terminated " +
		"deprovisioned staged provisioned pendinguseraction inaktiv deaktiviert gesperrt")

	nullWords = []string{
		"", "null", "(null)", "<null>", "[null]", "none", "nil", "<nil>", "nan", "nat", "na", "n/a", "undefined", "-", "–", "—",
	}
)

// normalizeKeyword lowercases a cell and removes the separators between words. A leading sign is kept, so that -1
// differs from 1.
func normalizeKeyword(cell string) string {
	cell = strings.ToLower(cell)
	if len(cell) < 2 {
		return cell
	}
	return cell[:1] + separators.Replace(cell[1:])
}

var separators = strings.NewReplacer(" ", "", "_", "", "-", "")

var (
	// zeroTime matches the values that represent an unset time in MySQL, Go, .NET and Unix.
	zeroTime = regexp.MustCompile(`^(0000-00-00|0001-01-01|1970-01-01|0?1[./]0?1[./](0001|1970)|00[./]00[./]0000)` +
		`([ T]0?0:00(:00(\.0+)?)?| 12:00:00 AM)?( ?(Z|UTC|\+00(:?00)?)){0,2}$`)
	// timePattern matches a date with an optional time, a Unix timestamp, or a spreadsheet's serial date.
	timePattern = regexp.MustCompile(`(?i)^(\d{1,4}[-./]\d{1,2}[-./]\d{1,4}([ T,].*)?|\d{8}(T\d{4,6}.*)?|\d{9,19}(\.\d+)?|[2-6]\d{4}([.,]\d+)?|` +
		`(\pL+,? )?(\d{1,2}\.?[ -]\pL{3,}\.?,?[ -]\d{2,4}|\pL{3,}\.? \d{1,2},? \d{2,4})([ ,:].*)?)$`)
)

func isNull(cell string) bool {
	return slices.Contains(nullWords, strings.ToLower(cell)) || zeroTime.MatchString(cell)
}

// parseActive parses a boolean or an account state.
func parseActive(cell string) (active, ok bool) {
	word := normalizeKeyword(cell)
	active = slices.Contains(yesWords, word) || slices.Contains(activeWords, word)
	return active, active || slices.Contains(noWords, word) || slices.Contains(inactiveWords, word)
}

// parseFlag parses a boolean or a timestamp, such as a deletion time. A timestamp means true.
func parseFlag(cell string) (set, ok bool) {
	if word := normalizeKeyword(cell); isNull(cell) || slices.Contains(noWords, word) {
		return false, true
	} else if slices.Contains(yesWords, word) {
		return true, true
	}
	set = timePattern.MatchString(cell)
	return set, set
}

// isFlagSet reports whether any column that is mapped to the field holds a true value, a timestamp or one of
// inactiveWords. The field must be "disabled" or "deleted".
func (r *row) isFlagSet(field string) (bool, error) {
	found := false
	for cell := range r.values(field) {
		set, ok := parseFlag(cell)
		if !ok && !slices.Contains(inactiveWords, normalizeKeyword(cell)) {
			return false, fmt.Errorf("%s must be true, false or a timestamp, not %q", field, directory.Truncate(cell, 40))
		}
		found = found || set || !ok
	}
	return found, nil
}

// isInactive reports whether any column marks the user as inactive.
func (r *row) isInactive() (bool, error) {
	inactive, err := r.hasInactiveStatus()
	if err != nil {
		return false, err
	}
	disabled, err := r.isFlagSet("disabled")
	return inactive || disabled, err
}

// hasInactiveStatus reports whether any column of the field "active" says that the row is inactive.
func (r *row) hasInactiveStatus() (bool, error) {
	inactive := false
	for cell := range r.values("active") {
		active, ok := parseActive(cell)
		if !ok {
			return false, fmt.Errorf("active must be true or false, not %q", directory.Truncate(cell, 40))
		}
		inactive = inactive || !active
	}
	return inactive, nil
}

// isDeletedOrInactive reports whether the row is marked as deleted or inactive.
func (r *row) isDeletedOrInactive() bool {
	deleted, _ := r.isFlagSet("deleted")
	inactive, _ := r.isInactive()
	return deleted || inactive
}

// parseEmailUnverified reports whether the row marks the email address as unverified. It returns nil if the row has no
// verification status.
func (r *row) parseEmailUnverified(address string) (*bool, error) {
	listed := func(field string) bool {
		return slices.ContainsFunc(parseList(r.get(field)), func(other string) bool {
			return directory.Fold(other) == directory.Fold(address)
		})
	}
	unverified := listed("unverified_emails") || r.hasColumn("verified_emails") && !listed("verified_emails")
	for cell := range r.values("email_verified") {
		verified, ok := parseFlag(cell)
		if !ok {
			return nil, fmt.Errorf("email_verified must be true, false or a timestamp, not %q", directory.Truncate(cell, 40))
		}
		unverified = unverified || !verified
	}
	if !unverified && !r.hasColumn("verified_emails") && !r.hasColumn("email_verified") {
		return nil, nil
	}
	return &unverified, nil
}

// checkLinkedAddresses stops an import that links an account to a user whose address nobody vouches
// for. Whoever had entered a colleague's address would sign in as them once SCIM provisions it.
func (p *Plan) checkLinkedAddresses() error {
	if p.options.TrustEmails {
		return nil
	}
	for _, o := range p.Organizations {
		for _, person := range o.People {
			isStated := person.statesVerification || person.EmailUnverified != nil || person.fromSCIMList
			if person.linkedAt != "" && !isStated {
				return fmt.Errorf("%s has a subject, but no file says whether the user's email address is verified; "+
					"add the column email_verified, or pass --trust-emails if users could not enter another person's address", person.linkedAt)
			}
		}
	}
	return nil
}

// These patterns match parts of normalized headers.
var (
	// unrelatedHeader matches headers that do not describe the state of the account itself, such as mfa_enabled.
	unrelatedHeader = regexp.MustCompile(`mfa|2fa|2sv|otp|factor|twostep|sync|directory|password|newsletter|notification|marketing|sms|phone|marital|` +
		`^last|token|trial|timezone|province|attempts`)
	// negatedHeader matches headers such as account_non_locked.
	negatedHeader = regexp.MustCompile(`(non|not|un)(locked|blocked|expired|disabled|suspended|banned|deleted)`)
	// denyHeader matches the headers of columns in which a true value denies access.
	denyHeader = regexp.MustCompile(`disabl|deactiv|inactiv|suspen|block|locked|lockout|banned|^(is)?ban$|frozen|delet|remov|discard|archiv|terminat|` +
		`revok|denied|deprovision|offboard|expir|until|validto|leftat|leaver|leavedate|enddate|exitdate|unverif|unconfirm|sperr|deaktiv|inaktiv|gelöscht|austritt`)
	// allowHeader matches the headers of columns in which a true value is required for access.
	allowHeader = regexp.MustCompile(`activ(e|ated)|enabled|status|approved|allowed|verif|confirm|(can|allow|may)(login|logon|signin)|hasaccess|aktiv|actif|activo|` +
		`(account|user|member|lifecycle|login)state|estado|statut`)
)

// newRestrictionMatcher returns a predicate for an unmapped column with the given header. The predicate reports whether
// a cell's value might mark the account as disabled or locked.
func newRestrictionMatcher(header string) func(cell string) bool {
	switch header = normalizeHeader(header); {
	case unrelatedHeader.MatchString(header):
		return func(string) bool { return false }
	case denyHeader.MatchString(header) && !negatedHeader.MatchString(header):
		return func(cell string) bool {
			set, ok := parseFlag(cell)
			return set || !ok
		}
	case allowHeader.MatchString(header) || negatedHeader.MatchString(header):
		return func(cell string) bool {
			active, _ := parseActive(cell)
			set, _ := parseFlag(cell)
			return !active && !set
		}
	case header == "state": // A "state" column is usually part of a postal address.
		return func(cell string) bool {
			word := normalizeKeyword(cell)
			return slices.Contains(inactiveWords, word) ||
				slices.Contains([]string{"0", "-1", "false", "pending", "draft", "invited", "closed", "expired", "frozen"}, word)
		}
	}
	return func(cell string) bool { return slices.Contains(inactiveWords, normalizeKeyword(cell)) }
}

// suggestField returns the entry of stateFields that best fits an unmapped column. The choice matters, because mapping
// a "disabled" column to "active", for example, would invert its meaning.
func suggestField(header string) string {
	switch header = normalizeHeader(header); {
	case denyHeader.MatchString(header) && !negatedHeader.MatchString(header):
		return "disabled"
	case strings.Contains(header, "verif") || strings.Contains(header, "confirm"):
		return "email_verified"
	}
	return "active"
}
