package record

import "domicile/fsm/wire"

// WithoutErrorText cuts an encoded command.Result off before the text of its error. The error's kind and field remain.
func WithoutErrorText(result string) string {
	r := wire.NewReader(result)
	_, _, _, _, _ = r.Uint(), r.Uint(), r.Bool(), r.Int(), r.Int()
	_, _ = r.Uint(), r.Text()
	return result[:len(result)-r.Len()]
}
