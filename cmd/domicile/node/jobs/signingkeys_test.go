package jobs

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// newSigningKeysJob returns a signing key job that increments *created for each key that it creates.
func (env *testEnv) newSigningKeysJob(created *int) signingKeyJob {
	env.Helper()
	env.address = "127.0.0.1:1"
	deps := env.deps()
	deps.NewKey = func(use directory.KeyUse, expect string) (*command.PutSigningKey, error) {
		*created++
		return &command.PutSigningKey{
			ID: fmt.Sprintf("%s-%d", use, *created), Use: use, Expect: expect, Private: seal.Sealed("sealed"), Public: "{}",
		}, nil
	}
	return signingKeyJob{deps}
}

func (env *testEnv) keyCount(use directory.KeyUse) int { return len(env.FSM.View().SigningKeys(use)) }

// A signing key is created immediately for each purpose. A new one is created whenever the newest key is due for
// rotation.
func TestSigningKeys_areCreatedAndRotated(t *testing.T) {
	env := newTestEnv(t)
	created := 0
	k := env.newSigningKeysJob(&created)
	for range 61 { // one iteration per day
		for range 3 {
			if err := k.run(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		env.Advance(24 * time.Hour)
	}
	for use, want := range map[directory.KeyUse]int{
		directory.KeyIDToken: 3, directory.KeyIDTokenRSA: 3, directory.KeyClientAssertion: 3, directory.KeyCertificate: 1,
	} {
		if n := env.keyCount(use); n != want {
			t.Errorf("%d keys for %s after 61 days, want %d", n, use, want)
		}
	}
	if created != 10 {
		t.Errorf("%d keys created", created)
	}
}

// If another leader creates a key first, that key is kept and the job succeeds.
func TestSigningKeyJob_keepsKeyFromAnotherLeader(t *testing.T) {
	env := newTestEnv(t)
	created := 0
	k := env.newSigningKeysJob(&created)
	inner, raced := k.NewKey, false
	k.NewKey = func(use directory.KeyUse, expect string) (*command.PutSigningKey, error) {
		if !raced {
			raced = true
			env.MustApply("", &command.PutSigningKey{ID: "theirs", Use: use, Private: seal.Sealed("sealed"), Public: "{}"})
		}
		return inner(use, expect)
	}
	if err := k.run(t.Context()); err != nil {
		t.Error(err)
	}
	if keys := env.FSM.View().SigningKeys(directory.KeyIDToken); len(keys) != 1 || keys[0].ID != "theirs" {
		t.Errorf("keys are %v", keys)
	}
}

// If the key for one purpose cannot be created, the failure is reported and the other keys are still created.
func TestSigningKeyJob_continuesAfterFailure(t *testing.T) {
	env := newTestEnv(t)
	created := 0
	k := env.newSigningKeysJob(&created)
	inner, broken := k.NewKey, errors.New("no randomness")
	k.NewKey = func(use directory.KeyUse, expect string) (*command.PutSigningKey, error) {
		if use == directory.KeyIDToken {
			return nil, broken
		}
		return inner(use, expect)
	}
	if err := k.run(t.Context()); !errors.Is(err, broken) || env.keyCount(directory.KeyClientAssertion) != 1 {
		t.Errorf("%d keys, error %v", env.keyCount(directory.KeyClientAssertion), err)
	}
}
