package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
)

// orgModel is the expected state of one organization.
type orgModel struct {
	id, slug, token string
	group           string // ID of the group that all writers share
	counters        []*counterUser
	memberships     []*membership

	mu         sync.Mutex
	lifecycles []*userLifecycle // guarded by mu
}

// counterUser is a user whose displayName holds a number. Each write increments the number.
type counterUser struct {
	register
	id, userName string
}

func (*counterUser) versionMatcher(displayName string) func(int64) bool {
	return func(version int64) bool { return displayName == strconv.FormatInt(version, 10) }
}

// membership tracks whether a user is in the shared group. An odd version number means that the user is a member.
type membership struct {
	register
	member string
}

func (*membership) versionMatcher(member bool) func(int64) bool {
	return func(version int64) bool { return member == (version%2 == 1) }
}

// userLifecycle tracks a user who is created and may later be deleted. The user does not exist yet at version 0, exists at
// version 1, and has been deleted at version 2.
type userLifecycle struct {
	register
	userName, externalID string
	id                   string // set when the create request is acknowledged; guarded by the register's mutex
}

func (*userLifecycle) versionMatcher(exists bool) func(int64) bool {
	return func(version int64) bool { return exists == (version == 1) }
}

// ackCreate stores the user's ID and acknowledges version 1.
func (l *userLifecycle) ackCreate(id string) {
	l.mu.Lock()
	l.id = id
	l.mu.Unlock()
	l.ack(1)
}

func (l *userLifecycle) userID() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

// newLifecycle adds a lifecycle for the next user that the named writer creates.
func (o *orgModel) newLifecycle(writer string) *userLifecycle {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := len(o.lifecycles)
	l := &userLifecycle{
		userName: fmt.Sprintf("%s-life-%d@chaos.example", writer, n), externalID: fmt.Sprintf("%s-%d", writer, n),
	}
	o.lifecycles = append(o.lifecycles, l)
	return l
}

// recentWindow is how many of the newest lifecycles count as recent. Readers prefer recent users, because those are the
// most likely to change.
const recentWindow = 64

// randomLifecycle returns a random lifecycle, usually a recent one, or nil if there are none.
func (o *orgModel) randomLifecycle(rng *rand.Rand) *userLifecycle {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := len(o.lifecycles)
	if n == 0 {
		return nil
	}
	if rng.IntN(4) > 0 {
		return o.lifecycles[n-1-rng.IntN(min(n, recentWindow))]
	}
	return o.lifecycles[rng.IntN(n)]
}

func (o *orgModel) allLifecycles() []*userLifecycle {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lifecycles[:len(o.lifecycles):len(o.lifecycles)]
}
