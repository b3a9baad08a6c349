package state

import "crypto/sha256"

// Checksum is a running hash over the entries that a ledger has applied since it reached the level of v0.19. Nodes with equal
// checksums have applied the same entries in the same order.
type Checksum = [sha256.Size]byte

// Checksum returns the ledger's running checksum. It is zero before v0.19.
func (t *tables) Checksum() Checksum { return t.checksum }

// AddToChecksum updates the running checksum with the data of one entry.
func (s *State) AddToChecksum(entry []byte) {
	h := sha256.New()
	h.Write(s.checksum[:])
	h.Write(entry)
	h.Sum(s.checksum[:0])
}
