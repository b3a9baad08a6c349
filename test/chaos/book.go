package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
)

// orgModel is what must be true of one organization.
type orgModel struct {
	id, slug, token string
	group           string // id of the group that all writers share
	counters        []*counter
	memberships     []*membership

	mu         sync.Mutex
	lifecycles []*lifecycle // guarded by mu
}

// counter is a user whose displayName counts.
type counter struct {
	register
	id, userName string
}

func (*counter) matcher(displayName string) func(int64) bool {
	return func(version int64) bool { return displayName == strconv.FormatInt(version, 10) }
}

// membership is the membership of a user in the shared group: odd versions are members.
type membership struct {
	register
	member string
}

func (*membership) matcher(member bool) func(int64) bool {
	return func(version int64) bool { return member == (version%2 == 1) }
}

// lifecycle is a user who is created, and perhaps deleted: version 0 is nobody yet, 1 is there, 2 is gone.
type lifecycle struct {
	register
	userName, externalID string
	id                   string // known once version 1 is acknowledged; guarded by the register's mutex
}

func (*lifecycle) matcher(exists bool) func(int64) bool {
	return func(version int64) bool { return exists == (version == 1) }
}

// ackCreate is the acknowledgement of version 1.
func (l *lifecycle) ackCreate(id string) {
	l.mu.Lock()
	l.id = id
	l.mu.Unlock()
	l.ack(1)
}

func (l *lifecycle) userID() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

// newLifecycle makes the next life of a writer.
func (o *orgModel) newLifecycle(writer string) *lifecycle {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := len(o.lifecycles)
	l := &lifecycle{userName: fmt.Sprintf("%s-life-%d@chaos.example", writer, n), externalID: fmt.Sprintf("%s-%d", writer, n)}
	o.lifecycles = append(o.lifecycles, l)
	return l
}

// recentWindow is among how many of the newest lives a reader looks mostly: they change.
const recentWindow = 64

// randomLifecycle is a random one, nil when there is none.
func (o *orgModel) randomLifecycle(rng *rand.Rand) *lifecycle {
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

func (o *orgModel) allLifecycles() []*lifecycle {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lifecycles[:len(o.lifecycles):len(o.lifecycles)]
}
