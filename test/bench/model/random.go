package model

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
)

// A stream separates the random values of one purpose from all others.
type stream uint64

const (
	streamOrganization stream = iota + 1
	streamSetup
	streamUserID
	streamName
	streamDevice
	streamOffice
	streamHome
	streamSignInTime
	streamChangeTime
	streamAuditTime
	streamAction
	streamRequest
	streamWebhook
	streamBusy
)

// random is a generator whose values depend only on its seed.
type random struct{ rand.PCG }

// newRandom returns the generator for a user or an organization, and an occasion such as a day.
func newRandom(s stream, subject int, occasion int64) (r random) {
	const spread = 0x9e3779b97f4a7c15 // keeps similar seeds far apart
	r.Seed((uint64(s)<<32|uint64(subject))*spread, uint64(occasion)*spread)
	r.Uint64()
	return r
}

func (r *random) below(n int) int { return int(r.Uint64() % uint64(n)) }

// fill fills a slice whose length is a multiple of eight.
func (r *random) fill(bytes []byte) {
	for ; len(bytes) > 0; bytes = bytes[8:] {
		binary.LittleEndian.PutUint64(bytes, r.Uint64())
	}
}

// hex returns up to 64 hexadecimal digits.
func (r *random) hex(digits int) string {
	var raw [32]byte
	r.fill(raw[:])
	return hex.EncodeToString(raw[:])[:digits]
}

// uuid returns a version 4 UUID.
func (r *random) uuid() string {
	var id [16]byte
	r.fill(id[:])
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
	text := make([]byte, 0, 36)
	for _, part := range [][]byte{id[:4], id[4:6], id[6:8], id[8:10]} {
		text = append(hex.AppendEncode(text, part), '-')
	}
	return string(hex.AppendEncode(text, id[10:]))
}
