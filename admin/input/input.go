package input

import (
	"strings"

	"golang.org/x/net/idna"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

func FoldAddress(address string) string { return directory.Fold(strings.TrimSpace(address)) }

// FoldDomain leaves letters beyond ASCII alone: a look-alike must be refused, not corrected.
func FoldDomain(domain string) string {
	return asciiDomain(directory.LowerASCII(strings.TrimSpace(domain)))
}

// asciiDomain returns the ASCII form of a domain that is written as it is spoken (IDNA), such as bücher.example. One whose letters only look
// like ASCII comes back as it was.
func asciiDomain(name string) string {
	ascii, err := idna.Lookup.ToASCII(name)
	labels := strings.Split(ascii, ".")
	for i, label := range strings.Split(name, ".") {
		if err != nil || i >= len(labels) || label != labels[i] && !strings.HasPrefix(labels[i], "xn--") {
			return name
		}
	}
	return ascii
}

func PhonePolicy(p api.PhonePolicy) directory.PhonePolicy {
	return directory.PhonePolicy{MayChange: p.MayChange, MustConfirm: p.MustConfirm}
}

func PhonePolicyToAPI(p directory.PhonePolicy) api.PhonePolicy {
	return api.PhonePolicy{MayChange: p.MayChange, MustConfirm: p.MustConfirm}
}

func NormalizeNote(note string) string {
	return strings.TrimSpace(strings.ReplaceAll(note, "\r\n", "\n"))
}

// ValidateNote checks a reviewer's words.
func ValidateNote(note string, required bool) error {
	switch {
	case len(note) > directory.MaxNote:
		return directory.Errorf(directory.KindInvalid, "note", "a note has at most %d bytes", directory.MaxNote)
	case required && note == "":
		return directory.Errorf(directory.KindInvalid, "note", "say in a note what has to change")
	}
	return directory.ValidateText("note", strings.NewReplacer("\n", " ", "\t", " ").Replace(note))
}

// NotInPlan is the refusal of what a plan does not include.
func NotInPlan(field, feature, plan string) error {
	if plan == "" {
		return directory.Errorf(directory.KindForbidden, field,
			"the organization has no plan, and the region's settings name no default plan: it may not use %s", feature)
	}
	return directory.Errorf(directory.KindForbidden, field, "the plan %q does not include %s", plan, feature)
}
