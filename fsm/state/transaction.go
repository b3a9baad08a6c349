package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// usedTransaction records that a sign-in transaction or an authorization code has been consumed. The record is kept until
// it expires, to prevent reuse.
type usedTransaction struct {
	hash    directory.Hash
	expires directory.Time
}

var transactions = declareTable(table[*usedTransaction]{
	frame: frameTransaction, fields: func(f wire.Fields, t *usedTransaction) {
		f.Fixed(t.hash[:])
		wire.Int(f, &t.expires)
	},
	order: func(a, b *usedTransaction) bool { return lessHash(a.hash, b.hash) },
	// Add 1 because the transaction is still valid at exactly t.expires.
	expiry: func(t *usedTransaction) directory.Time { return t.expires + 1 },

	nothingToErase: "The table contains only hashes of random values.",
})

// IsTransactionUsed reports whether a sign-in transaction was consumed.
func (t *tables) IsTransactionUsed(hash directory.Hash) bool {
	_, used := transactions.get(t, &usedTransaction{hash: hash})
	return used
}

// MarkTransactionUsed marks a sign-in transaction as consumed. The mark is kept until the transaction expires.
func (s *State) MarkTransactionUsed(hash directory.Hash, expires directory.Time) {
	transactions.Put(s, &usedTransaction{hash, expires})
}
