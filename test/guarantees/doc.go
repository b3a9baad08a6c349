// Package guarantees tests the access guarantees of ARCHITECTURE.md with random sequences of operations.
//
// Each run has two regions in one process, with real services, real ledgers and a fake clock. The test sends HTTP
// requests as identity providers, operators, users, and holders of setup links and API keys. After every request, it
// reads the organization through the API and compares it with its own model. The model is independent of the code
// under test. Only the bindings and ended links of Google accounts, and what an erasure has left, are read from the ledger.
//
// A person in the model has an identity apart from all names. People are renamed, get aliases, leave and return, and others
// get their addresses. SCIM and owners learn of this late, or never. After each sign-in, the model checks that the user is
// that person's, or that the sign-in was held, or refused for a reason that is true. It does not decide who should sign in. It excuses
// a wrong user only for one of five causes that no rule can know. With -v, the test prints how often each applied.
//
// Every held sign-in must be listed. An owner who knows everybody answers it at once, later or never, and the answer must decide
// the account's next sign-in. Owners also link and move accounts, and block users.
//
//	people_test.go        people, and the names that pass between them
//	provider_test.go      what identity providers send about a person
//	identity_test.go      whom each user stands for, and what the product has received about them
//	causes_test.go        the five causes
//	google_test.go        what is true at Google
//	googlerun_test.go     runs of the sync with Google, their faults and their interruptions
//	googlelookup_test.go  the lookup of a Google account during its sign-in
//	holdings_test.go      what a person holds, all of which is tried after a departure
//	check_*_test.go       the guarantees
//	steps_*_test.go       the steps
//	*_cases_test.go       fixed histories
//
// Connections use OpenID Connect or SAML, and may read groups from sign-ins. The model remembers which groups each sign-in
// named and when, so it notices a membership that ends too early as well as one that lasts too long. An organization has
// few SAML connections, because each generates an RSA key. Connections may keep legacy values, which both organizations take from
// the same small set. Their responses then pass through a forwarder.
//
// Agents connect with a user's consent or an identity assertion. The model knows each event that must end an agent, and also fails
// if an agent ends without a reason.
//
// With every fifth seed, the organizations use Google Workspace. The people then have accounts at a stand-in for Google, and a run of
// the sync takes the place of SCIM requests. Pages fail, lists are incomplete, and runs stop halfway while another run or an owner
// overtakes them. The model judges each run by Google's true directory, and not by the responses. A binding may begin only by an ID,
// an approved match, an import, a sign-in or an owner's answer. The model also counts the users who have lost access without an
// approval in the last 24 hours, and lets only the removals wait that a report lists.
//
// Each step has a kind and a seed, and chooses its actor and arguments from the current state. A sequence therefore
// stays valid when steps are removed, which lets the test shorten a failing sequence.
//
//	go test ./test/guarantees                      # the fixed seeds that make generated uses
//	go test ./test/guarantees -short               # the first few of them, as in make test
//	go test ./test/guarantees -seed 17             # one seed
//	make guarantees                                # new seeds for 30 minutes
//	make guarantees ARGS="-steps 170 -shorten=false" # longer histories, which find rare faults sooner
//
// To cover a new operation, add a row to one of the step tables. Without -short, TestGuarantees fails unless every write
// operation succeeds at least once or is listed in notGenerated.
package guarantees
