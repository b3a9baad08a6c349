package admin_test

import (
	"testing"

	"domicile/admin"
	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/internal/seal"
)

// harness extends the shared harness with this package's test helpers.
type harness struct{ *apitest.Harness }

func newHarness(t *testing.T) *harness {
	t.Helper()
	return &harness{apitest.New(t)}
}

// runBeforeNextCommand simulates a concurrent change. It runs the given function just before the next command of the given
// kind is applied.
func (h *harness) runBeforeNextCommand(kind command.Kind, do func() error) {
	first := true
	h.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if c.Payload.Kind() != kind || !first {
			return nil
		}
		first = false
		return do()
	})
}

func TestNew_rejectsInvalidDeps(t *testing.T) {
	valid := apitest.NewDeps(t, &apitest.Harness{
		Ledger: admintest.NewLedger(t), Cluster: admintest.NewFakeCluster("us-1"), Keyring: seal.GenerateKeyring(),
	})
	for name, mutate := range map[string]func(*admin.Deps){
		"no proposer":    func(d *admin.Deps) { d.Proposer = nil },
		"no operator":    func(d *admin.Deps) { d.Operator = nil },
		"no keyring":     func(d *admin.Deps) { d.Keyring = nil },
		"no cluster":     func(d *admin.Deps) { d.Identity.Cluster = "" },
		"another region": func(d *admin.Deps) { d.Region.ID = "eu" },
		"no clock":       func(d *admin.Deps) { d.Now = nil },
	} {
		t.Run(name, func(t *testing.T) {
			d := valid
			mutate(&d)
			if _, err := admin.New(d); err == nil {
				t.Fatal("New accepted invalid dependencies")
			}
		})
	}
}
