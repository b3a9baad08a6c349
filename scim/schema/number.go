package schema

import (
	"encoding/json"
	"strconv"
	"strings"
)

// maxDigits bounds the text of a number, and with it the cost of comparing.
const maxDigits = 64

// ParseNumber reads a number that was written as text.
func ParseNumber(text string) (n json.Number, ok bool) {
	if len(text) > maxDigits {
		return "", false
	}
	v, err := DecodeJSON([]byte(text))
	n, ok = v.(json.Number)
	return n, ok && err == nil
}

// splitDecimal takes a number apart, exactly: it is digits·10^exponent, and digits ends
// with no zero. Equal numbers have equal parts, however they are written.
func splitDecimal(n json.Number) (digits string, exponent int) {
	const maxExponent = 1 << 30 // beyond all numbers that are accepted
	mantissa, power, _ := strings.Cut(strings.ToLower(n.String()), "e")
	exponent, _ = strconv.Atoi(power) // none is 0, and one out of range the nearest int
	whole, fraction, _ := strings.Cut(mantissa, ".")
	unsigned := strings.TrimPrefix(whole, "-")
	all := strings.TrimLeft(unsigned+fraction, "0")
	digits = strings.TrimRight(all, "0")
	if digits == "" {
		return "0", 0
	}
	exponent = max(-maxExponent, min(exponent, maxExponent)) - len(fraction) + len(all) - len(digits)
	return whole[:len(whole)-len(unsigned)] + digits, exponent
}

// Integer returns the whole number that a number is. Clients that know only floating
// point write 12 as 12.0 or 1.2E1.
func Integer(n json.Number) (i int64, ok bool) {
	digits, exponent := splitDecimal(n)
	if exponent < 0 || exponent > 18 { // int64 has 19 digits
		return 0, false
	}
	i, err := strconv.ParseInt(digits+strings.Repeat("0", exponent), 10, 64)
	return i, err == nil
}

func (r *Reader) readNumber(a *Attribute, path string, v any) (any, error) {
	n, ok := v.(json.Number)
	if text, isText := v.(string); isText {
		if n, ok = ParseNumber(text); !ok || !r.Tolerate(NumberForText, path) {
			return nil, r.typeError(a, path, v)
		}
	}
	if !ok || len(n) > maxDigits {
		return nil, r.typeError(a, path, v)
	}
	if a.Type == TypeInteger {
		i, ok := Integer(n)
		if !ok {
			return nil, r.typeError(a, path, v)
		}
		return json.Number(strconv.FormatInt(i, 10)), nil
	}
	if _, err := strconv.ParseFloat(n.String(), 64); err != nil {
		return nil, r.typeError(a, path, v)
	}
	return n, nil
}
