package tree

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"strings"

	"domicile/fsm/directory"
)

// shelfSize is how many lines are in one text. Larger shelves are searched faster and cost more at each write.
const shelfSize = 16

// Shelves have a line of text for each of many numbers, several in one text, so that a search reads memory in a row.
type Shelves struct{ all Of[shelf] }

type shelf struct {
	number directory.Number // of its first line, in shelves
	text   string           // its lines in order
}

// NewShelves makes empty ones.
func NewShelves() Shelves {
	return Shelves{New(func(a, b shelf) bool { return a.number < b.number })}
}

// Put makes a line that of a number; none is empty.
func (s *Shelves) Put(number directory.Number, line string) {
	present, ok := s.all.Get(shelf{number: number / shelfSize})
	if !ok {
		present.text = strings.Repeat("\n", shelfSize-1)
	}
	begin := 0
	for range number % shelfSize {
		begin += strings.IndexByte(present.text[begin:], '\n') + 1
	}
	rest := ""
	if end := strings.IndexByte(present.text[begin:], '\n'); end >= 0 {
		rest = present.text[begin+end:]
	}
	Set(&s.all, shelf{number / shelfSize, present.text[:begin] + line + rest})
}

// Fill puts the lines of many numbers, which ascend, onto empty shelves.
func (s *Shelves) Fill(lines iter.Seq2[directory.Number, string]) {
	var text []byte
	present, place := directory.Number(0), directory.Number(0)
	put := func() {
		for ; place < shelfSize-1; place++ {
			text = append(text, '\n')
		}
		Append(&s.all, shelf{present, string(text)})
		text, place = text[:0], 0
	}
	for number, line := range lines {
		if number/shelfSize != present {
			if len(text) > 0 {
				put()
			}
			present = number / shelfSize
		}
		for ; place < number%shelfSize; place++ {
			text = append(text, '\n')
		}
		text = append(text, line...)
	}
	if len(text) > 0 {
		put()
	}
}

// Near iterates over the numbers above n that share a text in which a part stands: all whose lines hold it, and some others.
func (s *Shelves) Near(part string, n directory.Number) iter.Seq[directory.Number] {
	return func(yield func(directory.Number) bool) {
		for shelf := range From(s.all, shelf{number: (n + 1) / shelfSize}) {
			if !contains(shelf.text, part) {
				continue
			}
			first := shelf.number * shelfSize
			for number := max(first, n+1); number < first+shelfSize; number++ {
				if !yield(number) {
					return
				}
			}
		}
	}
}

// contains is strings.Contains for names, in which the first letter of a part is common: it looks at eight places at once, and compares only where
// the first and the last byte both fit.
func contains(text, part string) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	if len(part) < 2 {
		return strings.Contains(text, part)
	}
	end := len(part) - 1
	first, last := ones*uint64(part[0]), ones*uint64(part[end])
	for ; len(text) >= end+8; text = text[8:] {
		differ := (binary.LittleEndian.Uint64([]byte(text[:8])) ^ first) | (binary.LittleEndian.Uint64([]byte(text[end:end+8])) ^ last)
		for zeros := (differ - ones) &^ differ & highs; zeros != 0; zeros &= zeros - 1 {
			if strings.HasPrefix(text[bits.TrailingZeros64(zeros)/8:], part) {
				return true
			}
		}
	}
	return strings.Contains(text, part)
}

// Lines iterates over the lines that are not empty.
func (s *Shelves) Lines() iter.Seq2[directory.Number, string] {
	return func(yield func(directory.Number, string) bool) {
		for shelf := range s.all.All() {
			for i, line := range strings.Split(shelf.text, "\n") {
				if line != "" && !yield(shelf.number*shelfSize+directory.Number(i), line) {
					return
				}
			}
		}
	}
}
