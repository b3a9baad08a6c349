package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// labelOf returns the label of a field.
func labelOf(f *api.Field) string {
	name := f.Path[strings.LastIndex(f.Path, ".")+1:]
	return cmp.Or(f.Tag.Get("label"), strings.ReplaceAll(strings.TrimSuffix(name, "_at"), "_", " "))
}

// always expands every object into its fields.
func always(reflect.StructField) bool { return true }

// unlabelled expands an object that has no label. An object with a label is shown as one value.
func unlabelled(f reflect.StructField) bool { return f.Tag.Get("label") == "" }

// choices are the flags for the fields of an API type, as its tags define them.
type choices []choice

type choice struct {
	api.Field
	flag string
	read func(*cobra.Command) (any, error)
}

// fieldsOf adds a flag to a command for each field of the request that declares one.
func fieldsOf(cmd *cobra.Command, sent reflect.Type) choices {
	if change, ok := reflect.Zero(sent).Interface().(patch); ok {
		sent = reflect.TypeOf(change.Whole())
	}
	var all choices
	for _, field := range api.FieldsOf(sent, always) {
		if flag := field.Tag.Get("flag"); flag != "" {
			all = append(all, choice{field, flag, addFlag(cmd, &field, flag, field.Tag.Get("usage"))})
		}
	}
	return all
}

// repeated is added to the usage text of a list flag.
const repeated = "; may be repeated, and replaces those that are there"

// addFlag adds a flag for a field, and returns a getter for its value.
func addFlag(cmd *cobra.Command, field *api.Field, name, usage string) func(*cobra.Command) (any, error) {
	flags := cmd.Flags()
	plain := func(at any) func(*cobra.Command) (any, error) {
		return func(*cobra.Command) (any, error) { return reflect.ValueOf(at).Elem().Interface(), nil }
	}
	switch field.Type {
	case reflect.TypeFor[string](), reflect.TypeFor[*string]():
		given := textsOf(field, false)
		flags.Var(given, name, usage)
		return func(*cobra.Command) (any, error) { return given.String(), nil }
	case reflect.TypeFor[bool]():
		return plain(flags.Bool(name, false, usage))
	case reflect.TypeFor[*bool]():
		word := flags.String(name, "", usage)
		return func(*cobra.Command) (any, error) {
			truth, err := strconv.ParseBool(*word)
			if err != nil {
				return nil, Usagef("--%s must be true or false", name)
			}
			return truth, nil
		}
	case reflect.TypeFor[int](), reflect.TypeFor[uint64]():
		return plain(flags.Int(name, 0, usage))
	case reflect.TypeFor[int64](): // of seconds
		life := new(time.Duration)
		durationVar(flags, life, name, usage)
		return func(*cobra.Command) (any, error) { return int64(*life / time.Second), nil }
	case reflect.TypeFor[*time.Time]():
		until := new(moment)
		flags.Var(until, name, usage)
		return func(*cobra.Command) (any, error) {
			if !until.After(time.Now()) {
				return nil, Usagef("--%s must be a time to come, such as 365d or 2030-01-31", name)
			}
			return until.Time, nil
		}
	case reflect.TypeFor[api.Secret]():
		file := flags.String(name, "", usage)
		return func(cmd *cobra.Command) (any, error) {
			secret, err := readSecret(*file, cmd.InOrStdin())
			return secret.Reveal(), err
		}
	case reflect.TypeFor[[]uint16]():
		words := new([]string)
		TextsVar(flags, words, name, "word", usage+repeated)
		return func(*cobra.Command) (any, error) {
			numbers := []int{}
			for _, word := range *words {
				number, err := strconv.Atoi(word)
				if err != nil {
					return nil, Usagef("--%s must be a number, not %q", name, word)
				}
				numbers = append(numbers, number)
			}
			return numbers, nil
		}
	case reflect.TypeFor[[]string]():
		given := textsOf(field, true)
		flags.Var(given, name, usage+repeated)
		return func(*cobra.Command) (any, error) { return append([]string{}, *given.all...), nil }
	default:
		panic(fmt.Sprintf("no flag for a %s", field.Type))
	}
}

// patch is an api.Patch of any type.
type patch interface{ Whole() any }

// request returns the given flags in the form that the operation takes: a query, a body, or nothing.
func (c choices) request(cmd *cobra.Command, o api.Row) (any, error) {
	switch _, change := reflect.Zero(o.In).Interface().(patch); {
	case o.In == reflect.TypeFor[api.None]():
		return nil, nil
	case o.FromQuery || o.Method == http.MethodGet || o.Method == http.MethodDelete:
		return c.query(cmd)
	case change:
		body, err := c.body(cmd)
		if err == nil && len(body) == 0 {
			err = Usagef("say what to change; see %s --help", cmd.CommandPath())
		}
		return body, err
	}
	if err := c.required(cmd); err != nil {
		return nil, err
	}
	return c.body(cmd)
}

// body returns the given flags as the members of a request. Flags that were not set are left out.
func (c choices) body(cmd *cobra.Command) (map[string]any, error) {
	body := make(map[string]any)
	return body, c.onto(cmd, body)
}

// onto overrides the members of a request with the given flags.
func (c choices) onto(cmd *cobra.Command, body map[string]any) error {
	for _, choice := range c {
		if !cmd.Flags().Changed(choice.flag) {
			continue
		}
		value, err := choice.read(cmd)
		if err != nil {
			return err
		}
		at, path := body, strings.Split(choice.Path, ".")
		for _, name := range path[:len(path)-1] {
			inner, ok := at[name].(map[string]any)
			if !ok {
				inner = make(map[string]any)
				at[name] = inner
			}
			at = inner
		}
		at[path[len(path)-1]] = value
	}
	return nil
}

// query returns the given flags as query parameters.
func (c choices) query(cmd *cobra.Command) (url.Values, error) {
	query := make(url.Values)
	said, err := c.body(cmd)
	for name, value := range said {
		if text := fmt.Sprint(value); text != "" {
			query.Set(name, text)
		}
	}
	return query, err
}

// required refuses a command line that lacks the flag of a required member.
func (c choices) required(cmd *cobra.Command) error {
	var names []string
	missing := false
	for _, choice := range c {
		if choice.Is("required") {
			names = append(names, "--"+choice.flag)
			missing = missing || cmd.Flag(choice.flag).Value.String() == "" || !cmd.Flags().Changed(choice.flag)
		}
	}
	if missing && len(names) == 1 {
		return Usagef("%s is required", names[0])
	}
	if missing {
		return Usagef("%s are required", strings.Join(names, " and "))
	}
	return nil
}
