package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"domicile/fsm/state"
)

// errFork means that two different entries follow one position.
var errFork = errors.New("the log continues with two different histories")

// A chain reads the entries of one generation in order, by following their checksums. Files may overlap, because a deposed leader
// ships its last entries too.
type chain struct {
	index      *logIndex
	generation uint64
	folders    []logFolder // not listed yet
	files      []logFile   // listed, but not read yet
	links      map[state.Checksum]link
	unreadable error // from the first file that could not be read
}

// A link is what follows a checksum.
type link struct {
	state.AppliedEntry
	isForked bool
}

// findChain returns the newest generation that continues a position, or nil if there is none. It also returns the reason why a file
// that might have continued the position is unreadable.
func (x *logIndex) findChain(ctx context.Context, from state.Position) (_ *chain, unreadable, err error) {
	for _, generation := range x.generations() {
		folders := x.foldersOf(generation)
		before, _ := slices.BinarySearchFunc(folders, from.Seq, func(f logFolder, seq uint64) int { return cmp.Compare(f.seq, seq) })
		// The last file of the folder before the position's own may overlap it.
		c := &chain{index: x, generation: generation, folders: folders[max(0, before-2):], links: make(map[state.Checksum]link)}
		if err := c.load(ctx, from); err != nil {
			return nil, nil, err
		}
		if _, ok := c.links[from.Checksum]; ok {
			return c, nil, nil
		}
		unreadable = cmp.Or(unreadable, c.unreadable)
	}
	return nil, unreadable, nil
}

// isContinuedBy reports whether a generation is the newest one that continues a file. It reports false if the log cannot be read.
func (x *logIndex) isContinuedBy(ctx context.Context, f logFile, generation uint64) bool {
	read := x.store.readLogFiles(ctx, []logFile{f})[0]
	if read.err != nil {
		return false
	}
	c, _, _ := x.findChain(ctx, read.End())
	return c != nil && c.generation == generation
}

// next returns the entry that follows a position. It reports false if there is none.
func (c *chain) next(ctx context.Context, from state.Position) (link, bool, error) {
	if err := c.load(ctx, from); err != nil {
		return link{}, false, err
	}
	l, ok := c.links[from.Checksum]
	delete(c.links, from.Checksum)
	return l, ok, nil
}

// load reads every file that may contain an entry after the position, so that a fork is known before either side is followed.
func (c *chain) load(ctx context.Context, at state.Position) error {
	for ; len(c.folders) > 0 && c.folders[0].seq <= at.Seq; c.folders = c.folders[1:] {
		files, err := c.index.listFiles(ctx, c.folders[0])
		if err != nil {
			return err
		}
		c.files = slices.DeleteFunc(append(c.files, files...), func(f logFile) bool { return f.to < at.Seq || f.endsAt(at) })
		slices.SortFunc(c.files, func(a, b logFile) int { return cmp.Compare(a.from, b.from) })
	}
	for len(c.files) > 0 && c.files[0].from <= at.Seq {
		n := min(len(c.files), parallelReads)
		for _, read := range c.index.store.readLogFiles(ctx, c.files[:n]) {
			c.unreadable = cmp.Or(c.unreadable, read.err)
			c.addLinks(read.LogSpan)
		}
		c.files = c.files[n:]
	}
	return ctx.Err()
}

func (c *chain) addLinks(span state.LogSpan) {
	before := span.From.Checksum
	for _, entry := range span.Entries {
		known, ok := c.links[before]
		c.links[before] = link{entry, known.isForked || ok && known.After.Checksum != entry.After.Checksum}
		before = entry.After.Checksum
	}
}
