package peer

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"
)

// testKind is an arbitrary request kind.
const testKind Kind = 4

func TestAddress_roundTrip(t *testing.T) {
	a := Address{ID: NewServerID("eu-1.example", "6f1c2a3b-0000-4000-8000-000000000000"), Host: "10.0.0.1:7000"}
	if got := ParseAddress(a.ServerAddress()); got != a {
		t.Errorf("ParseAddress() = %v, want %v", got, a)
	}
	if got := NodeName(a.ID); got != "eu-1.example" {
		t.Errorf("NodeName() = %q", got)
	}
	if got := ParseAddress("10.0.0.1:7000"); got.ID != "" || got.Host != "10.0.0.1:7000" {
		t.Errorf("ParseAddress(seed) = %v, want a host without an ID", got)
	}
}

func TestOutbox_writesQueuedFramesInOrder(t *testing.T) {
	o := NewOutbox()
	done := make(chan struct{})
	r, w := io.Pipe()
	go func() {
		o.Run(w)
		close(done)
	}()
	for i := range uint32(1000) {
		if err := o.Put(testKind, i, []byte("a"), []byte("bc")); err != nil {
			t.Fatalf("put: %v", err)
		}
	}
	frames := bufio.NewReader(r)
	for i := range uint32(1000) {
		f, err := ReadFrame(frames)
		if err != nil || f.Kind != testKind || f.Number != i || string(f.Body) != "abc" {
			t.Fatalf("frame %d: %+v, %v", i, f, err)
		}
	}
	o.Close(io.EOF)
	<-done
	if err := o.Put(testKind, 1); !errors.Is(err, io.EOF) {
		t.Errorf("put after close: %v", err)
	}
}

func TestOutbox_limitsBufferSize(t *testing.T) {
	o := NewOutbox()
	body := make([]byte, 1<<20)
	for range maxOutbox >> 20 {
		if err := o.Put(testKind, 1, body); err != nil {
			if !errors.Is(err, errOutboxFull) {
				t.Fatal(err)
			}
			return
		}
	}
	if err := o.Put(testKind, 1, body); !errors.Is(err, errOutboxFull) {
		t.Errorf("Put on a full outbox: %v, want %v", err, errOutboxFull)
	}
}

func TestReadFrame_rejectsOversizedFrames(t *testing.T) {
	header := binary.BigEndian.AppendUint32(nil, maxFrame+1)
	if _, err := ReadFrame(bufio.NewReader(bytes.NewReader(append(header, 1, 0, 0, 0, 0)))); err == nil {
		t.Error("ReadFrame accepted a frame larger than maxFrame")
	}
}

func FuzzReadFrame(f *testing.F) {
	f.Add([]byte{0, 0, 0, 3, 2, 0, 0, 0, 1, 'a', 'b', 'c'})
	f.Add([]byte{255, 255, 255, 255, 0})
	f.Fuzz(func(t *testing.T, raw []byte) {
		r := bufio.NewReader(bytes.NewReader(raw))
		for {
			got, err := ReadFrame(r)
			if err != nil {
				return
			}
			if len(got.Body) > len(raw) {
				t.Fatalf("got a body of %d bytes from %d bytes of input", len(got.Body), len(raw))
			}
		}
	})
}

func FuzzReadHello(f *testing.F) {
	f.Add(encodeHello(Address{ID: "a-1", Host: "h:1"}, Address{ID: "b-2", Host: "h:2"}))
	f.Fuzz(func(_ *testing.T, raw []byte) {
		_, _, _ = readHello(bytes.NewReader(raw))
	})
}
