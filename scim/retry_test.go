package scim_test

import (
	"testing"

	"domicile/fsm/command"
	"domicile/scim"
)

func TestRetry_ofRevocationWaitsForAllNodes(t *testing.T) {
	env := newTestEnv(t)
	user := env.create(t, scim.Users, `{"userName":"ann","active":true}`)
	group := env.create(t, scim.Groups, `{"displayName":"Sales","members":[{"value":"`+user+`"}]}`)
	env.patch(t, scim.Users, user, `{"op":"replace","path":"active","value":true}`)
	env.patch(t, scim.Groups, group, `{"op":"add","path":"members","value":[{"value":"`+user+`"}]}`)
	if env.patch(t, scim.Groups, group, `{"op":"replace","path":"displayName","value":"Sales"}`); env.ledger.AwaitedSeq() != 0 {
		t.Error("a request that revokes nothing waited for all nodes")
	}
	for _, c := range []struct {
		name   string
		revoke func()
	}{
		{"removal", func() { env.patch(t, scim.Groups, group, `{"op":"remove","path":"members"}`) }},
		{"deactivation", func() { env.patch(t, scim.Users, user, `{"op":"replace","path":"active","value":false}`) }},
		{"deletion", func() { _, _ = env.Delete(t.Context(), env.actor, scim.Users, user, scim.Conditions{}) }},
	} {
		c.revoke()
		first := env.ledger.FSM.View().Seq()
		if c.revoke(); env.ledger.AwaitedSeq() != first {
			t.Errorf("the repeated %s waited for seq %d, want %d", c.name, env.ledger.AwaitedSeq(), first)
		}
	}
}

// An identity provider repeats a write that it has given up on, so a late retry could undo its newer writes.
func TestWrite_isNotRetriedAfterItsClientHasGone(t *testing.T) {
	env := newTestEnv(t)
	var got []bool
	env.ledger.SetBeforeApplyHook(func(c command.Command) error {
		got = append(got, c.NoRetryAfterCancel)
		return nil
	})
	env.create(t, scim.Users, `{"userName":"ann"}`)
	if len(got) != 1 || !got[0] {
		t.Errorf("the commands have NoRetryAfterCancel %v, want one that has it", got)
	}
}
