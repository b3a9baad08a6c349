package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// usedTransaction records that a sign-in transaction or an authorization code has been consumed. The record is kept until
// it expires, to prevent reuse.
type usedTransaction struct {
	hash    directory.Hash
	expires directory.Time
	seq     uint64 // seq of the command that consumed an authorization code; 0 for other transactions, and before v0.19
}

var transactions = declareTable(table[*usedTransaction]{
	frame: frameTransaction, fields: func(f wire.Fields, t *usedTransaction) {
		f.Fixed(t.hash[:])
		wire.Int(f, &t.expires)
		f.Later(levels.V0_19, func(f wire.Fields) { wire.Uint(f, &t.seq) })
	},
	newTree: tree.New[*usedTransaction],
	order:   func(a, b *usedTransaction) bool { return lessHash(a.hash, b.hash) },
	// Add 1 because the transaction is still valid at exactly t.expires.
	expiry: func(t *usedTransaction) directory.Time { return t.expires + 1 },

	nothingToErase: "The table contains only hashes of random values.",
	lifeCycle:      regionData,
})

// IsTransactionUsed reports whether a sign-in transaction was consumed.
func (t *tables) IsTransactionUsed(hash directory.Hash) bool {
	_, used := transactions.get(t, &usedTransaction{hash: hash})
	return used
}

// MarkTransactionUsed marks a sign-in transaction as consumed. The mark is kept until the transaction expires.
func (s *State) MarkTransactionUsed(hash directory.Hash, expires directory.Time) {
	transactions.Put(s, &usedTransaction{hash: hash, expires: expires})
}

// MarkCodeUsed is like MarkTransactionUsed, but also records the seq of the command that consumed an authorization code.
func (s *State) MarkCodeUsed(hash directory.Hash, expires directory.Time, seq uint64) {
	if s.Level() < levels.V0_19 {
		seq = 0
	}
	transactions.Put(s, &usedTransaction{hash: hash, expires: expires, seq: seq})
}

// CodeUsedAt returns the seq that MarkCodeUsed recorded for an authorization code, or 0 if there is none.
func (t *tables) CodeUsedAt(hash directory.Hash) uint64 {
	if used, ok := transactions.get(t, &usedTransaction{hash: hash}); ok {
		return used.seq
	}
	return 0
}
