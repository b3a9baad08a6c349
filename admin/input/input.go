package input

import (
	"strings"

	"golang.org/x/net/idna"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

func FoldEmail(address string) string { return directory.Fold(strings.TrimSpace(address)) }

// FoldDomain normalizes a domain name. It lowercases only ASCII letters. Lowercasing a Unicode look-alike could turn it
// into an ASCII letter and let it pass validation.
func FoldDomain(domain string) string {
	return toASCIIDomain(directory.LowerASCII(strings.TrimSpace(domain)))
}

// toASCIIDomain returns the ASCII (IDNA) form of an internationalized domain name such as bücher.example. A name is
// returned unchanged if IDNA would merely map a label to plain ASCII, as it does for full-width letters.
func toASCIIDomain(name string) string {
	ascii, err := idna.Lookup.ToASCII(name)
	labels := strings.Split(ascii, ".")
	for i, label := range strings.Split(name, ".") {
		if err != nil || i >= len(labels) || label != labels[i] && !strings.HasPrefix(labels[i], "xn--") {
			return name
		}
	}
	return ascii
}

func PhonePolicyFromAPI(p api.PhonePolicy) directory.PhonePolicy {
	return directory.PhonePolicy{MayChange: p.MayChange, MustConfirm: p.MustConfirm}
}

func PhonePolicyToAPI(p directory.PhonePolicy) api.PhonePolicy {
	return api.PhonePolicy{MayChange: p.MayChange, MustConfirm: p.MustConfirm}
}

func NormalizeNote(note string) string {
	return strings.TrimSpace(strings.ReplaceAll(note, "\r\n", "\n"))
}

// ValidateNote validates a reviewer's note.
func ValidateNote(note string, required bool) error {
	switch {
	case len(note) > directory.MaxNote:
		return directory.Errorf(directory.KindInvalid, "note", "the note must be at most %d bytes", directory.MaxNote)
	case required && note == "":
		return directory.Errorf(directory.KindInvalid, "note", "a note is required; describe what needs to change")
	}
	return directory.ValidateText("note", strings.NewReplacer("\n", " ", "\t", " ").Replace(note))
}

// FeatureNotInPlanError returns the error for a feature that the organization's plan does not include.
func FeatureNotInPlanError(field, feature, plan string) error {
	if plan == "" {
		return directory.Errorf(directory.KindForbidden, field,
			"the organization cannot use %s because it has no plan and the region has no default plan", feature)
	}
	return directory.Errorf(directory.KindForbidden, field, "the plan %q does not include %s", plan, feature)
}
