package directory

// BreakGlassMark records that a user with the address of a break-glass account has lost access. It outlasts the user's erasure.
type BreakGlassMark struct {
	Address Hash
	User    ResourceID // empty if the mark stands for the users beyond MaxBreakGlassMarks
	// IsAdvisory means that the user left before the ledger had marks. Owners are asked about the account, which keeps working.
	IsAdvisory bool
}

// MaxBreakGlassMarks is the number of users whom the marks of one account name, besides those who are blocked.
const MaxBreakGlassMarks = 50

// BreakGlassStatus says whether a break-glass account works.
type BreakGlassStatus uint8

const (
	// BreakGlassActive means that the account has no mark.
	BreakGlassActive BreakGlassStatus = iota
	// BreakGlassUnreviewed means that the account has only advisory marks.
	BreakGlassUnreviewed
	// BreakGlassLastResort means that the account works despite a mark, because nobody else could repair the sign-in.
	BreakGlassLastResort
	// BreakGlassStopped means that the account cannot be used.
	BreakGlassStopped
)

// String returns the status's name in the API.
func (s BreakGlassStatus) String() string {
	return enumName(s, []string{"active", "unreviewed", "last_resort", "stopped"})
}
