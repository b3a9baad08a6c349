package command_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

var update = flag.Bool("update", false, "write the golden files of unreleased kinds")

// checkGolden compares got with a hex-encoded golden file. With -update, it writes the file first.
func checkGolden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name+".hex")
	if *update {
		var lines strings.Builder
		for text := hex.EncodeToString(got); text != ""; {
			n := min(len(text), 100)
			lines.WriteString(text[:n] + "\n")
			text = text[n:]
		}
		if err := os.WriteFile(path, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("cannot read golden file: %v; run with -update and review the result", err)
	}
	want, err := hex.DecodeString(strings.ReplaceAll(string(text), "\n", ""))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("encoding of %s changed; released commands must not change\n got %x\nwant %x", name, got, want)
	}
}

func TestCommand_golden(t *testing.T) {
	seen := make(map[command.Kind]bool)
	for _, p := range allSamples() {
		t.Run(sampleName(p), func(t *testing.T) {
			seen[p.Kind()] = true
			c := sampleCommand(p)
			encoded := c.Encode()
			checkGolden(t, sampleName(p), encoded)
			decoded, err := command.Decode(string(encoded))
			if err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(decoded, c) {
				t.Errorf("decoded %+v, want %+v", decoded.Payload, c.Payload)
			}
			if reencoded := decoded.Encode(); !bytes.Equal(reencoded, encoded) {
				t.Errorf("re-encoded as %x, want %x", reencoded, encoded)
			}
		})
	}
	for _, kind := range command.AllKinds() {
		if !seen[kind] {
			t.Errorf("kind %s has no sample and no golden file", kind)
		}
	}
}

// skippedKinds lists the unused numbers in the range of released command kinds.
var skippedKinds = []int{69, 139}

func TestKinds_haveUniqueNamesAndConsecutiveNumbers(t *testing.T) {
	constants := listKindConstants(t)
	rows := command.AllKinds()
	if len(rows) != len(constants) {
		t.Errorf("%d kinds have a row, %d constants are declared: %v", len(rows), len(constants), constants)
	}
	names := make(map[string]bool)
	want := 0
	for _, kind := range rows {
		want++
		if slices.Contains(skippedKinds, want) {
			want++
		}
		if int(kind) != want && kind.Level() <= levels.Previous {
			t.Errorf("kind %d should be %d; released kinds are numbered consecutively", kind, want)
		}
		if name := kind.String(); names[name] || name == "" || strings.HasPrefix(name, "kind_") {
			t.Errorf("kind %d has a duplicate or missing name %q", kind, name)
		}
		names[kind.String()] = true
	}
}

func listKindConstants(t *testing.T) []string {
	file, err := parser.ParseFile(token.NewFileSet(), "command.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			if kind, ok := spec.Type.(*ast.Ident); ok && kind.Name == "Kind" {
				names = append(names, spec.Names[0].Name)
			}
		}
		return true
	})
	return names
}

func TestEntry_golden(t *testing.T) {
	entry := sampleEntry()
	encoded := entry.Encode()
	checkGolden(t, "entry", encoded)
	decoded, err := command.DecodeEntry(encoded)
	if err != nil {
		t.Fatal(err)
	}
	reencoded := command.Entry{Region: decoded.Region, Cluster: decoded.Cluster, At: decoded.At}
	for i := range decoded.Commands {
		reencoded.Commands = append(reencoded.Commands, decoded.Commands[i].Encode())
	}
	if !reflect.DeepEqual(reencoded, entry) {
		t.Errorf("decoded %+v, want %+v", reencoded, entry)
	}
}

func TestResult_golden(t *testing.T) {
	stale := &directory.Error{
		Kind: directory.KindStale, Field: "version", Detail: "the resource is at version 2, not 1", RetryAfter: time.Second,
	}
	results := map[string]command.Result{
		"result":       {Seq: 300, Version: 299, Changed: true, Created: start, Modified: start + 1},
		"result_error": {Seq: 301, Error: stale},
	}
	for name, result := range results {
		var w wire.Writer
		result.Encode(&w)
		checkGolden(t, name, w.Bytes())
		r := wire.NewReader(string(w.Bytes()))
		if decoded := command.DecodeResult(r); r.Finish() != nil || !reflect.DeepEqual(decoded, result) {
			t.Errorf("decoded %+v %v, want %+v", decoded, r.Err(), result)
		}
		if (result.Err() == nil) != (result.Error == nil) {
			t.Error("Err must be nil if and only if Error is nil")
		}
	}
}

func TestDecode_rejectsMalformedInput(t *testing.T) {
	c := sampleCommand(level1Samples[0])
	encoded := c.Encode()
	for _, kind := range []uint64{0, 1000} {
		unknown := append(binary.AppendUvarint(nil, kind), encoded[1:]...)
		_, err := command.Decode(string(unknown))
		if got, ok := errors.AsType[command.ErrUnknownKind](err); !ok || got.Kind != command.Kind(kind) {
			t.Errorf("kind %d: error is %v, want ErrUnknownKind", kind, err)
		}
	}
	if _, err := command.Decode(string(encoded) + "x"); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("trailing bytes: error is %v, want ErrMalformed", err)
	}
	entry := sampleEntry()
	data := entry.Encode()
	data[0] = 2
	for name, data := range map[string][]byte{"empty": nil, "other format": data} {
		if _, err := command.DecodeEntry(data); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: error is %v, want ErrMalformed", name, err)
		}
	}
}

// Decoded commands must not share memory with the encoded entry. The test overwrites the entry after decoding it.
func TestDecodeEntry_copiesInput(t *testing.T) {
	entry := sampleEntry()
	data := entry.Encode()
	decoded, err := command.DecodeEntry(data)
	if err != nil {
		t.Fatal(err)
	}
	clear(data)
	if got := decoded.Commands[1].Payload.(*command.CreateOrganization).Slug; got != "acme" {
		t.Errorf("slug is %q after the entry's bytes were reused", got)
	}
}

// FuzzDecodeEntry checks that arbitrary input never causes a panic, and that every decoded command has a stable
// encoding.
func FuzzDecodeEntry(f *testing.F) {
	entry := sampleEntry()
	f.Add(entry.Encode())
	for _, p := range allSamples() {
		c := sampleCommand(p)
		entry := command.Entry{Region: "eu", Cluster: "cluster-1", At: start, Commands: [][]byte{c.Encode()}}
		data := entry.Encode()
		f.Add(data)
		f.Add(data[:len(data)/2])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		decoded, err := command.DecodeEntry(data)
		if err != nil {
			return
		}
		for i := range decoded.Commands {
			first := decoded.Commands[i].Encode()
			redecoded, err := command.Decode(string(first))
			if err != nil {
				t.Fatalf("cannot decode the re-encoded command: %v", err)
			}
			if second := redecoded.Encode(); !bytes.Equal(first, second) {
				t.Errorf("encoding is not stable: %x, then %x", first, second)
			}
		}
	})
}

func FuzzDecodeResult(f *testing.F) {
	f.Add("\x01\x02\x01\x04\x06\x00")
	f.Add("\x01\x02\x01\x04\x06\x05\x01a\x01b\x02")
	f.Fuzz(func(t *testing.T, data string) {
		r := wire.NewReader(data)
		result := command.DecodeResult(r)
		if r.Finish() != nil {
			return
		}
		var w wire.Writer
		result.Encode(&w)
		r = wire.NewReader(string(w.Bytes()))
		if redecoded := command.DecodeResult(r); r.Finish() != nil || !reflect.DeepEqual(redecoded, result) {
			t.Errorf("decoded %+v, then %+v (%v)", result, redecoded, r.Err())
		}
	})
}
