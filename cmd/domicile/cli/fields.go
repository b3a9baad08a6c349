package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// fieldLabel returns the value of a field's "label" struct tag. If there is no such tag, it derives a label from the
// field's JSON name.
func fieldLabel(f *api.Field) string {
	name := f.Path[strings.LastIndex(f.Path, ".")+1:]
	return cmp.Or(f.Tag.Get("label"), strings.ReplaceAll(strings.TrimSuffix(name, "_at"), "_", " "))
}

// alwaysExpand is a predicate for api.FieldsOf that expands every nested object into its fields.
func alwaysExpand(reflect.StructField) bool { return true }

// expandIfUnlabeled is a predicate for api.FieldsOf that expands a nested object only if it has no label. A labeled
// object is displayed as a single value.
func expandIfUnlabeled(f reflect.StructField) bool { return f.Tag.Get("label") == "" }

// fieldFlags holds the flags defined by an API type's struct tags.
type fieldFlags []fieldFlag

type fieldFlag struct {
	api.Field
	flag string
	read func(*cobra.Command) (any, error)
}

// addFieldFlags adds a flag to cmd for each request field that has a "flag" struct tag.
func addFieldFlags(cmd *cobra.Command, requestType reflect.Type) fieldFlags {
	if change, ok := reflect.Zero(requestType).Interface().(anyPatch); ok {
		requestType = reflect.TypeOf(change.ZeroValue())
	}
	var all fieldFlags
	for _, field := range api.FieldsOf(requestType, alwaysExpand) {
		if flag := field.Tag.Get("flag"); flag != "" {
			all = append(all, fieldFlag{field, flag, addFlag(cmd, &field, flag, field.Tag.Get("usage"))})
			if clearFlag := field.Tag.Get("clear"); clearFlag != "" {
				cmd.Flags().Bool(clearFlag, false, "remove the limit that --"+flag+" sets")
			}
		}
	}
	return all
}

// repeatableUsage is appended to the usage text of a list flag.
const repeatableUsage = " (repeatable; replaces the existing values)"

// addFlag adds a flag for a field, and returns a getter for its value.
func addFlag(cmd *cobra.Command, field *api.Field, name, usage string) func(*cobra.Command) (any, error) {
	flags := cmd.Flags()
	getter := func(p any) func(*cobra.Command) (any, error) {
		return func(*cobra.Command) (any, error) { return reflect.ValueOf(p).Elem().Interface(), nil }
	}
	switch field.Type {
	case reflect.TypeFor[string](), reflect.TypeFor[*string]():
		value := newStringsValue(field, false)
		flags.Var(value, name, usage)
		return func(*cobra.Command) (any, error) { return value.String(), nil }
	case reflect.TypeFor[bool]():
		return getter(flags.Bool(name, false, usage))
	case reflect.TypeFor[*bool]():
		if field.Tag.Get("switch") != "" { // The flag alone means true.
			return getter(flags.Bool(name, false, usage))
		}
		raw := flags.String(name, "", usage)
		return func(*cobra.Command) (any, error) {
			value, err := strconv.ParseBool(*raw)
			if err != nil {
				return nil, UsageErrorf("--%s must be true or false", name)
			}
			return value, nil
		}
	case reflect.TypeFor[int](), reflect.TypeFor[uint64]():
		return getter(flags.Int(name, 0, usage))
	case reflect.TypeFor[int64](): // a duration in seconds
		d := new(time.Duration)
		durationVar(flags, d, name, usage)
		return func(*cobra.Command) (any, error) { return int64(*d / time.Second), nil }
	case reflect.TypeFor[*time.Time]():
		until := new(expiryValue)
		flags.Var(until, name, usage)
		return func(*cobra.Command) (any, error) {
			if !until.After(time.Now()) {
				return nil, UsageErrorf("--%s must be in the future, for example 365d or 2030-01-31", name)
			}
			return until.Time, nil
		}
	case reflect.TypeFor[api.Secret]():
		file := flags.String(name, "", usage)
		return func(cmd *cobra.Command) (any, error) {
			secret, err := ReadSecret(*file, cmd.InOrStdin())
			return secret.Reveal(), err
		}
	case reflect.TypeFor[api.Document]():
		file := flags.String(name, "", usage)
		return func(cmd *cobra.Command) (any, error) { return readDocument(*file, cmd.InOrStdin()) }
	case reflect.TypeFor[[]uint16]():
		values := new([]string)
		StringsVar(flags, values, name, "word", usage+repeatableUsage)
		return func(*cobra.Command) (any, error) {
			numbers := []int{}
			for _, value := range *values {
				number, err := strconv.Atoi(value)
				if err != nil {
					return nil, UsageErrorf("--%s must be a number, not %q", name, value)
				}
				numbers = append(numbers, number)
			}
			return numbers, nil
		}
	case reflect.TypeFor[[]string]():
		values := newStringsValue(field, true)
		flags.Var(values, name, usage+repeatableUsage)
		return func(*cobra.Command) (any, error) { return append([]string{}, *values.values...), nil }
	default:
		panic(fmt.Sprintf("unsupported flag type %s", field.Type))
	}
}

// anyPatch is implemented by api.Patch, whatever its type parameter.
type anyPatch interface{ ZeroValue() any }

// buildRequest returns the flag values in the form that the operation expects: a query, a request body, or nil.
func (ff fieldFlags) buildRequest(cmd *cobra.Command, o api.Spec) (any, error) {
	switch _, isPatch := reflect.Zero(o.In).Interface().(anyPatch); {
	case o.In == reflect.TypeFor[api.None]():
		return nil, nil
	case o.FromQuery || o.Method == http.MethodGet || o.Method == http.MethodDelete:
		return ff.buildQuery(cmd)
	case isPatch:
		body, err := ff.buildBody(cmd)
		if err == nil && len(body) == 0 {
			err = UsageErrorf("nothing to update; specify at least one flag (see '%s --help')", cmd.CommandPath())
		}
		return body, err
	}
	if err := ff.checkRequired(cmd); err != nil {
		return nil, err
	}
	return ff.buildBody(cmd)
}

// buildBody returns a request body with the values of the flags that were set.
func (ff fieldFlags) buildBody(cmd *cobra.Command) (map[string]any, error) {
	body := make(map[string]any)
	return body, ff.applyTo(cmd, body)
}

// applyTo overwrites fields of a request body with the values of the flags that were set.
func (ff fieldFlags) applyTo(cmd *cobra.Command, body map[string]any) error {
	for _, f := range ff {
		value, err := f.readIfSet(cmd)
		if err != nil {
			return err
		}
		if value == nil {
			continue
		}
		parent, path := body, strings.Split(f.Path, ".")
		for _, name := range path[:len(path)-1] {
			inner, ok := parent[name].(map[string]any)
			if !ok {
				inner = make(map[string]any)
				parent[name] = inner
			}
			parent = inner
		}
		parent[path[len(path)-1]] = value
	}
	return nil
}

// readIfSet returns the flag's value, or nil if it was not set. If an empty list removes a restriction, only the flag in the
// field's "clear" tag can empty it, so that an unset shell variable cannot.
func (f *fieldFlag) readIfSet(cmd *cobra.Command) (any, error) {
	clearFlag, isSet := f.Tag.Get("clear"), cmd.Flags().Changed(f.flag)
	switch cleared, _ := cmd.Flags().GetBool(clearFlag); {
	case cleared && isSet:
		return nil, UsageErrorf("--%s and --%s cannot be used together", f.flag, clearFlag)
	case cleared:
		return []string{}, nil
	case !isSet:
		return nil, nil
	}
	value, err := f.read(cmd)
	if list, _ := value.([]string); clearFlag != "" && len(list) == 0 {
		return nil, UsageErrorf("--%s must not be empty; to remove the limit, use --%s", f.flag, clearFlag)
	}
	return value, err
}

// buildQuery returns URL query parameters with the values of the flags that were set.
func (ff fieldFlags) buildQuery(cmd *cobra.Command) (url.Values, error) {
	query := make(url.Values)
	values, err := ff.buildBody(cmd)
	for name, value := range values {
		if text := fmt.Sprint(value); text != "" {
			query.Set(name, text)
		}
	}
	return query, err
}

// checkRequired returns a usage error if the flag for a required field is missing or empty.
func (ff fieldFlags) checkRequired(cmd *cobra.Command) error {
	var names []string
	missing := false
	for _, f := range ff {
		isWaived := slices.ContainsFunc(ff, func(other fieldFlag) bool {
			return other.Path == f.Rules["unless"] && cmd.Flags().Changed(other.flag)
		})
		if f.HasRule("required") && !isWaived {
			names = append(names, "--"+f.flag)
			missing = missing || cmd.Flag(f.flag).Value.String() == "" || !cmd.Flags().Changed(f.flag)
		}
	}
	if missing && len(names) == 1 {
		return UsageErrorf("%s is required", names[0])
	}
	if missing {
		return UsageErrorf("%s are required", strings.Join(names, " and "))
	}
	return nil
}
