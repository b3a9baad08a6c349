package cluster

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// after is a request with the entries that follow one, in term 3.
func after(prev, last, commit uint64) *raft.AppendEntriesRequest {
	args := empty(prev, commit)
	for index := prev + 1; index <= last; index++ {
		args.Entries = append(args.Entries, &raft.Log{Index: index, Term: 3})
	}
	return args
}

func TestHeadStarts(t *testing.T) {
	type sent struct{ prev, last, commit uint64 }
	ahead, itself := sent{7, 9, 6}, sent{7, 9, 7}
	agrees := func(s *headStarts, args *raft.AppendEntriesRequest) { s.answered("b-1", "b-1@b:1", args, true) }
	later := empty(7, 5)
	later.Term = 4
	for name, test := range map[string]struct {
		before func(s *headStarts)        // entries 8 and 9 are stored
		asks   *raft.AppendEntriesRequest // raft, when they are
		want   []sent
	}{
		"it has what is before":   {func(s *headStarts) { agrees(s, empty(7, 5)) }, after(7, 9, 7), []sent{ahead}},
		"it was sent that":        {func(s *headStarts) { agrees(s, after(5, 7, 5)) }, after(7, 9, 7), []sent{ahead}},
		"an older answer is late": {func(s *headStarts) { agrees(s, after(5, 7, 5)); agrees(s, empty(5, 5)) }, after(7, 9, 7), []sent{ahead}},
		"raft sends more":         {func(s *headStarts) { agrees(s, empty(7, 5)) }, after(7, 10, 7), []sent{ahead, {7, 10, 7}}},
		"raft begins earlier":     {func(s *headStarts) { agrees(s, empty(7, 5)) }, after(6, 8, 7), []sent{ahead, {6, 8, 7}}},
		"it lacks an entry":       {func(s *headStarts) { agrees(s, empty(6, 5)) }, after(7, 9, 7), []sent{itself}},
		"nothing is known of it":  {func(*headStarts) {}, after(7, 9, 7), []sent{itself}},
		"only that it is there":   {func(s *headStarts) { agrees(s, &raft.AppendEntriesRequest{Term: 3}) }, after(7, 9, 7), []sent{itself}},
		"it refused":              {func(s *headStarts) { agrees(s, empty(7, 5)); s.answered("b-1", "", empty(7, 5), false) }, after(7, 9, 7), []sent{itself}},
		"another term began":      {func(s *headStarts) { agrees(s, empty(7, 5)); agrees(s, later) }, after(7, 9, 7), []sent{itself}},
		"it is silent": {func(s *headStarts) {
			agrees(s, empty(7, 5))
			s.followers["b-1"].alive = time.Now().Add(-time.Second)
		}, after(7, 9, 7), []sent{itself}},
	} {
		t.Run(name, func(t *testing.T) {
			calls := make(chan sent, 3)
			s := newHeadStarts(func(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
				calls <- sent{args.PrevLogEntry, args.Entries[len(args.Entries)-1].Index, args.LeaderCommitIndex}
				resp.Success = true
				return nil
			}, nil)
			s.commit(&raft.Log{Index: 6, Term: 2})
			test.before(s)
			s.give(after(7, 9, 0).Entries)
			var resp raft.AppendEntriesResponse
			if err := s.call("b-1", "b-1@b:1", test.asks, &resp); err != nil || !resp.Success {
				t.Errorf("answered %+v, %v", resp, err)
			}
			got := []sent{}
			for range test.want {
				got = append(got, <-calls)
			}
			slices.SortFunc(got, func(a, b sent) int { return int(a.commit) - int(b.commit) })
			if !slices.Equal(got, test.want) || len(calls) > 0 {
				t.Errorf("sent %v and %d more, want %v", got, len(calls), test.want)
			}
		})
	}
}

// raft hears that a follower cannot be reached, and of no agreement.
func TestHeadStarts_failure(t *testing.T) {
	gone := errors.New("gone")
	s := newHeadStarts(func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
		return gone
	}, nil)
	s.answered("b-1", "b-1@b:1", empty(7, 5), true)
	s.give(after(7, 9, 0).Entries)
	var resp raft.AppendEntriesResponse
	if err := s.call("b-1", "b-1@b:1", after(7, 9, 7), &resp); !errors.Is(err, gone) || resp.Success {
		t.Errorf("answered %+v, %v", resp, err)
	}
}

func TestHeadStarts_announce(t *testing.T) {
	agrees := func(s *headStarts, args *raft.AppendEntriesRequest) { s.answered("b-1", "b-1@b:1", args, true) }
	ninth := &raft.Log{Index: 9, Term: 3}
	for name, test := range map[string]struct {
		steps func(s *headStarts)
		want  []uint64 // commit indexes
	}{
		"it has the entry":       {func(s *headStarts) { agrees(s, after(7, 9, 7)); s.commit(ninth) }, []uint64{9}},
		"it is the slower one":   {func(s *headStarts) { s.commit(ninth); agrees(s, after(7, 9, 7)) }, []uint64{9}},
		"it has a part":          {func(s *headStarts) { agrees(s, after(7, 8, 7)); s.commit(ninth) }, []uint64{8}},
		"it is told once":        {func(s *headStarts) { agrees(s, after(7, 9, 7)); s.commit(ninth); agrees(s, empty(9, 7)) }, []uint64{9}},
		"nobody reads":           {func(s *headStarts) { time.Sleep(time.Second); agrees(s, after(7, 9, 7)); s.commit(ninth) }, nil},
		"a read comes later":     {func(s *headStarts) { time.Sleep(time.Second); agrees(s, after(7, 9, 7)); s.commit(ninth); s.read() }, []uint64{9}},
		"raft has told it":       {func(s *headStarts) { agrees(s, after(7, 9, 7)); agrees(s, empty(9, 9)); s.commit(ninth) }, nil},
		"it has nothing new":     {func(s *headStarts) { agrees(s, empty(7, 7)); s.commit(ninth) }, nil},
		"another leader's entry": {func(s *headStarts) { agrees(s, after(7, 9, 7)); s.commit(&raft.Log{Index: 9, Term: 4}) }, nil},
		"it has refused meanwhile": {func(s *headStarts) {
			agrees(s, after(7, 9, 7))
			s.answered("b-1", "", empty(9, 7), false)
			s.commit(ninth)
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got []uint64
				s := newHeadStarts(func(_ raft.ServerID, _ raft.ServerAddress, _ *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
					resp.Success = true
					return nil
				}, func(_ raft.ServerID, args *raft.AppendEntriesRequest, agreed bool) {
					if got = append(got, args.LeaderCommitIndex); !agreed || len(args.Entries) > 0 || args.PrevLogEntry < args.LeaderCommitIndex {
						t.Errorf("sent %+v, agreed: %v", args, agreed)
					}
				})
				s.read()
				test.steps(s)
				synctest.Wait()
				if !slices.Equal(got, test.want) {
					t.Errorf("announced %v, want %v", got, test.want)
				}
			})
		})
	}
}
