package tree

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// linesPerBlock is the number of lines in each block. Larger blocks are faster to search but more expensive to update.
const linesPerBlock = 16

// SearchIndex supports substring searches. It stores one line of text for each record number. Consecutive lines are
// concatenated into blocks, so that a search reads contiguous memory.
type SearchIndex struct{ blocks Of[textBlock] }

type textBlock struct {
	number directory.Number // number of the first line, divided by linesPerBlock
	text   string           // the lines, separated by newlines
}

// NewSearchIndex returns an empty index.
func NewSearchIndex() SearchIndex {
	return SearchIndex{New(func(a, b textBlock) bool { return a.number < b.number })}
}

// Put sets the line for a number. An empty line removes the entry.
func (s *SearchIndex) Put(number directory.Number, line string) {
	block, ok := s.blocks.Get(textBlock{number: number / linesPerBlock})
	if !ok {
		block.text = strings.Repeat("\n", linesPerBlock-1)
	}
	begin := 0
	for range number % linesPerBlock {
		begin += strings.IndexByte(block.text[begin:], '\n') + 1
	}
	rest := ""
	if end := strings.IndexByte(block.text[begin:], '\n'); end >= 0 {
		rest = block.text[begin+end:]
	}
	Set(&s.blocks, textBlock{number / linesPerBlock, block.text[:begin] + line + rest})
}

// Fill adds many lines to an empty index. The lines must be in ascending order of their numbers.
func (s *SearchIndex) Fill(lines iter.Seq2[directory.Number, []byte]) {
	var text []byte
	blockNumber, offset := directory.Number(0), directory.Number(0)
	flush := func() {
		for ; offset < linesPerBlock-1; offset++ {
			text = append(text, '\n')
		}
		Append(&s.blocks, textBlock{blockNumber, string(text)})
		text, offset = text[:0], 0
	}
	for number, line := range lines {
		if number/linesPerBlock != blockNumber {
			if len(text) > 0 {
				flush()
			}
			blockNumber = number / linesPerBlock
		}
		for ; offset < number%linesPerBlock; offset++ {
			text = append(text, '\n')
		}
		text = append(text, line...)
	}
	if len(text) > 0 {
		flush()
	}
}

// Candidates iterates over the numbers of the lines that may match the query, starting after line n. It yields every
// line in a matching block, so the result includes all matches and some false positives.
func (s *SearchIndex) Candidates(query string, n directory.Number) iter.Seq[directory.Number] {
	return func(yield func(directory.Number) bool) {
		for block := range From(s.blocks, textBlock{number: (n + 1) / linesPerBlock}) {
			if !contains(block.text, query) {
				continue
			}
			first := block.number * linesPerBlock
			for number := max(first, n+1); number < first+linesPerBlock; number++ {
				if !yield(number) {
					return
				}
			}
		}
	}
}

// LinesWithWords iterates over the numbers of the lines that contain all of the words, starting after line n.
func (s *SearchIndex) LinesWithWords(words []string, n directory.Number) iter.Seq[directory.Number] {
	return func(yield func(directory.Number) bool) {
		for block := range From(s.blocks, textBlock{number: (n + 1) / linesPerBlock}) {
			if !containsAll(block.text, words) {
				continue
			}
			number := block.number * linesPerBlock
			for line := range strings.SplitSeq(block.text, "\n") {
				if number > n && containsAll(line, words) && !yield(number) {
					return
				}
				number++
			}
		}
	}
}

func containsAll(text string, words []string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !contains(text, word) })
}

// contains is like strings.Contains, but is optimized for searching names, where the first byte of substr tends to
// occur often. It examines eight positions at once, and does a full comparison only where both the first and the last
// byte match.
func contains(text, substr string) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	if len(substr) < 2 {
		return strings.Contains(text, substr)
	}
	end := len(substr) - 1
	first, last := ones*uint64(substr[0]), ones*uint64(substr[end])
	for ; len(text) >= end+8; text = text[8:] {
		differ := (binary.LittleEndian.Uint64([]byte(text[:8])) ^ first) | (binary.LittleEndian.Uint64(
			[]byte(text[end:end+8])) ^ last)
		for zeros := (differ - ones) &^ differ & highs; zeros != 0; zeros &= zeros - 1 {
			if strings.HasPrefix(text[bits.TrailingZeros64(zeros)/8:], substr) {
				return true
			}
		}
	}
	return strings.Contains(text, substr)
}

// Lines iterates over the lines that are not empty.
func (s *SearchIndex) Lines() iter.Seq2[directory.Number, string] {
	return func(yield func(directory.Number, string) bool) {
		for block := range s.blocks.All() {
			for i, line := range strings.Split(block.text, "\n") {
				if line != "" && !yield(block.number*linesPerBlock+directory.Number(i), line) {
					return
				}
			}
		}
	}
}
