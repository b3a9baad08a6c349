package schema

import (
	"encoding/json"
	"strconv"
	"strings"
)

// maxDigits limits the length of a number, and thus the cost of comparing numbers.
const maxDigits = 64

// ParseNumber parses a number that a client sent as a string.
func ParseNumber(text string) (n json.Number, ok bool) {
	if len(text) > maxDigits {
		return "", false
	}
	v, err := DecodeJSON([]byte(text))
	n, ok = v.(json.Number)
	return n, ok && err == nil
}

// splitDecimal returns the digits and the exponent of n, such that n = digits × 10^exponent. The digits have no
// trailing zeros, so equal numbers give equal results regardless of their notation.
func splitDecimal(n json.Number) (digits string, exponent int) {
	const maxExponent = 1 << 30 // larger than the exponent of any accepted number
	mantissa, power, _ := strings.Cut(strings.ToLower(n.String()), "e")
	exponent, _ = strconv.Atoi(power) // Atoi returns 0 if there is no exponent, and clamps on overflow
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

// ToInt64 returns n as an int64. ok is false if n is not a whole number or is out of range. Forms such as 12.0 and
// 1.2E1 are accepted, because some clients have only floating-point numbers.
func ToInt64(n json.Number) (i int64, ok bool) {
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
		i, ok := ToInt64(n)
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
