package simulate

// rng is a SplitMix64 pseudorandom number generator. Its output depends only on the seed, so that runs are
// reproducible.
type rng uint64

// newRNG returns a generator for the given seed and purpose. Generators for different purposes are independent.
func newRNG(seed uint64, purpose ...uint64) *rng {
	d := rng(seed)
	for _, p := range purpose {
		d = rng(d.next() ^ p*0xbf58476d1ce4e5b9)
	}
	return &d
}

func (d *rng) next() uint64 {
	*d += 0x9e3779b97f4a7c15
	z := uint64(*d)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// intN returns a random number from 0 to n-1.
func (d *rng) intN(n int) int { return int(d.next() % uint64(n)) }

// pick returns a random element of choices.
func pick[T any](d *rng, choices []T) T { return choices[d.intN(len(choices))] }

// pickN returns up to n randomly chosen candidates, in random order, and the remaining candidates.
func pickN(d *rng, candidates []int, n int) (picked, rest []int) {
	rest = append([]int{}, candidates...)
	n = min(n, len(rest))
	for i := range n {
		j := i + d.intN(len(rest)-i)
		rest[i], rest[j] = rest[j], rest[i]
	}
	return rest[:n], rest[n:]
}
