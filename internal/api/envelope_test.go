package api

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

func FuzzEnvelope_matchesStandardLibrary(f *testing.F) {
	for _, seed := range []string{
		`{"domicile_archive":1,"kind":"part","part":"x","data":"AZaz09-_"}`, `{"kind":"<","data":""}`, `{"kind":"x","data":"a\n"}`,
		`{"data":"first","Data":"second","data":"last"}`, `{"x":{"y":1,"data":"inner"}`, `{"kind":"x","data":"a","for":"b"}`,
		`{"kind":"x,"data":"a"}`, `{"kind":1,"data":"a"}`, `{"kind":"x","data":"}`, "{\"kind\":\"x\",\"data\":\"a\n\"}",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var got, want Envelope
		gotErr, wantErr := got.ParseJSON(text, json.Unmarshal), json.Unmarshal(text, &want)
		if (gotErr == nil) != (wantErr == nil) || gotErr == nil && got != want {
			t.Fatalf("parsed as %+v, %v; want %+v, %v", got, gotErr, want, wantErr)
		}
		if encoded, _ := json.Marshal(want); !bytes.Equal(want.AppendJSON(nil), encoded) {
			t.Errorf("encoded as %s, want %s", want.AppendJSON(nil), encoded)
		}
	})
}

func TestEnvelope_decoderSeesOnlyDataThatExceedsLimit(t *testing.T) {
	field, _ := reflect.TypeFor[Envelope]().FieldByName("Data")
	if !strings.Contains(field.Tag.Get("is"), "length="+strconv.Itoa(maxEnvelopeData)+" ") {
		t.Fatalf("the tag %q has another limit", field.Tag)
	}
	for _, size := range []int{maxEnvelopeData, maxEnvelopeData + 1} {
		sent, received, decoded := Envelope{Data: strings.Repeat("A", size)}, Envelope{}, 0
		err := received.ParseJSON(sent.AppendJSON(nil), func(text []byte, v any) error {
			decoded += len(text)
			return json.Unmarshal(text, v)
		})
		if err != nil || received != sent || (decoded > size) != (size > maxEnvelopeData) {
			t.Errorf("with %d bytes of data, the decoder saw %d bytes: %v", size, decoded, err)
		}
	}
}
