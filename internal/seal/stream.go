package seal

import (
	"bufio"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// chunkSize is the number of plaintext bytes in each chunk of a stream. The last chunk may be shorter.
//
// A stream is a header followed by chunks, each with its own tag. A chunk's nonce encodes its index and whether it is
// the last chunk, so decryption fails if a chunk is removed, reordered, repeated or added. This is the STREAM
// construction of Hoang, Reyhanitabar, Rogaway and Vizár (2015). The last chunk is empty only if the whole stream is
// empty, so the length of the plaintext determines the length of the stream.
const chunkSize = 64 << 10

// errClosed is returned by Write after Close.
var errClosed = errors.New("cannot write to a closed sealed stream")

// NewWriter returns a writer that encrypts data in 64 KiB chunks and writes it to w. Close writes the last chunk but
// does not close w. If Close is not called, readers get an error at the end of the stream. The associated data (aad) is
// not stored, so pass the same value to NewReader. The writer is not safe for concurrent use.
func (b *Box) NewWriter(w io.Writer, aad []byte) (io.WriteCloser, error) {
	s := b.currentKeys().newSealer(streamFormat)
	if _, err := w.Write(s.header[:]); err != nil {
		return nil, fmt.Errorf("cannot write sealed stream: %w", err)
	}
	return &streamWriter{
		w:           w,
		chunkCipher: chunkCipher{aead: s.aead, aad: append([]byte(nil), aad...)},
		plain:       make([]byte, 0, chunkSize),
		sealed:      make([]byte, 0, chunkSize+tagSize),
	}, nil
}

// NewReader reads the header of a stream that was written with NewWriter, and returns a reader that decrypts the rest.
// There must be no data in r after the stream.
//
// The reader authenticates each chunk before returning its data. It returns io.EOF only after the last chunk, so the
// caller must not treat the stream as complete before then. Errors wrap ErrUnknownKey, ErrNotAuthentic or an error from
// r. The reader is not safe for concurrent use.
func (b *Box) NewReader(r io.Reader, aad []byte) (io.Reader, error) {
	var head header
	if _, err := io.ReadFull(r, head[:]); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, fmt.Errorf("cannot read sealed stream: %w because the stream is too short", ErrNotAuthentic)
		}
		return nil, fmt.Errorf("cannot read sealed stream: %w", err)
	}
	id, head, _, err := splitHeader(head[:], streamFormat)
	if err != nil {
		return nil, fmt.Errorf("cannot read sealed stream: %w", err)
	}
	aead, err := b.currentKeys().deriveCipher(id, head)
	if err != nil {
		return nil, fmt.Errorf("cannot read sealed stream: %w", err)
	}
	return &streamReader{
		r:           bufio.NewReaderSize(r, chunkSize+tagSize+1),
		chunkCipher: chunkCipher{aead: aead, aad: append([]byte(nil), aad...)},
		plain:       make([]byte, 0, chunkSize),
	}, nil
}

// ReadStreamKeyID reads a stream header from r and returns the ID of the key that sealed the stream, or "" if the header is
// invalid.
func ReadStreamKeyID(r io.Reader) string {
	var head header
	n, _ := io.ReadFull(r, head[:]) // splitHeader rejects a short read
	id, _, _, err := splitHeader(head[:n], streamFormat)
	if err != nil {
		return ""
	}
	return id.String()
}

// chunkCipher holds the state for sealing or opening consecutive chunks.
type chunkCipher struct {
	aead  cipher.AEAD
	aad   []byte
	count uint64
}

// nextNonce returns the nonce for the next chunk and advances the counter. The nonce consists of the 8-byte chunk
// index, three zero bytes, and a byte that is 1 for the last chunk.
func (c *chunkCipher) nextNonce(last bool) []byte {
	var nonce [nonceSize]byte
	binary.BigEndian.PutUint64(nonce[:8], c.count)
	if last {
		nonce[nonceSize-1] = 1
	}
	c.count++
	return nonce[:]
}

type streamWriter struct {
	w io.Writer
	chunkCipher
	plain  []byte // current chunk, which is held back until we know whether it is the last one
	sealed []byte // scratch buffer
	err    error  // sticky error
}

// Write buffers p. A full chunk is sealed and written only when more data arrives, because until then it might be the
// last chunk.
func (s *streamWriter) Write(p []byte) (int, error) {
	written := 0
	for len(p) > 0 && s.err == nil {
		if len(s.plain) == chunkSize {
			s.flush(false)
		}
		n := min(len(p), chunkSize-len(s.plain))
		s.plain = append(s.plain, p[:n]...)
		p = p[n:]
		written += n
	}
	return written, s.err
}

// Close seals and writes the last chunk. Calling Close again has no effect.
func (s *streamWriter) Close() error {
	if errors.Is(s.err, errClosed) {
		return nil
	}
	if s.err != nil {
		return s.err
	}
	s.flush(true)
	if s.err != nil {
		return s.err
	}
	s.err = errClosed
	return nil
}

func (s *streamWriter) flush(last bool) {
	s.sealed = s.aead.Seal(s.sealed[:0], s.nextNonce(last), s.plain, s.aad)
	s.plain = s.plain[:0]
	if _, err := s.w.Write(s.sealed); err != nil {
		s.err = fmt.Errorf("cannot write sealed stream: %w", err)
	}
}

type streamReader struct {
	r *bufio.Reader
	chunkCipher
	plain []byte // plaintext of the current chunk
	rest  []byte // unread part of plain
	err   error  // sticky error; io.EOF after the last chunk
}

// Read reads decrypted data into p.
func (s *streamReader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	for len(s.rest) == 0 {
		if s.err != nil {
			return 0, s.err
		}
		s.decryptNextChunk()
	}
	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}

// decryptNextChunk decrypts the next chunk. It peeks one byte ahead to detect the end of the input. If the input ends
// there, the chunk must have been sealed as the last one.
func (s *streamReader) decryptNextChunk() {
	peeked, err := s.r.Peek(chunkSize + tagSize + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = fmt.Errorf("cannot read sealed stream: %w", err)
		return
	}
	last := err != nil
	sealed := peeked[:min(len(peeked), chunkSize+tagSize)]
	index := s.count
	plain, err := s.aead.Open(s.plain[:0], s.nextNonce(last), sealed, s.aad)
	if err != nil || (last && len(plain) == 0 && index > 0) {
		s.err = fmt.Errorf("cannot read sealed stream: %w because chunk %d was modified, reordered or truncated",
			ErrNotAuthentic, index)
		return
	}
	s.rest = plain
	if last {
		s.err = io.EOF
		return
	}
	_, s.err = s.r.Discard(len(sealed))
}
