package packed

import (
	"iter"
	"slices"
)

// Key is the hash of something that a row is about, such as a user. A search for keys skips the segments that have none of them.
type Key uint64

// TextKey returns the key of a string.
func TextKey(text string) Key {
	hash := uint64(14695981039346656037) // FNV-1a
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * 1099511628211
	}
	return NumberKey(hash)
}

// NumberKey returns the key of a number.
func NumberKey(n uint64) Key {
	n = (n ^ n>>30) * 0xbf58476d1ce4e5b9 // the finalizer of SplitMix64
	n = (n ^ n>>27) * 0x94d049bb133111eb
	return Key(n ^ n>>31)
}

// filter is a Bloom filter of the keys in a segment. About one search in a thousand finds a key that is not there.
type filter string

const (
	bytesPerKey = 2
	bitsSet     = 6
)

// newFilter sorts the keys in place.
func newFilter(keys []Key) filter {
	slices.Sort(keys)
	keys = slices.Compact(keys)
	bits := make([]byte, bytesPerKey*len(keys))
	for _, key := range keys {
		for bit := range key.bits(len(bits)) {
			bits[bit/8] |= 1 << (bit % 8)
		}
	}
	return filter(bits)
}

// bits iterates over the key's bits in a filter of the given size.
func (k Key) bits(size int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for range bitsSet {
			k = k*6364136223846793005 + 1442695040888963407
			if !yield(uint64(k) >> 32 * uint64(8*size) >> 32) {
				return
			}
		}
	}
}

func (f filter) mayContain(key Key) bool {
	if f == "" {
		return false
	}
	for bit := range key.bits(len(f)) {
		if f[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}
