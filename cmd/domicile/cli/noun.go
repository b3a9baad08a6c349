package cli

import (
	"cmp"
	"net/url"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// noun defines how commands display one kind of resource. T is its type in the API.
type noun[T any] struct {
	target   *target                    // It is not embedded, because the compiler would wrap all its methods for each T.
	columns  string                     // of a list, see listed
	none     string                     // printed for an empty list
	computed map[string]func(*T) string // computed columns, by header
	first    string                     // labels of the rows that come first in the detail view
	more     func(*T) [][]string        // extra rows of the detail view; nil: none
	table    func(*T) table             // replaces the detail view; nil: a row for each field
}

// commandFor creates the command for an operation. Its arguments are the path parameters, and its flags come from the tags of the request
// type; run gets their values. Without a short text it uses the operation's.
func commandFor(verb string, o api.Row, short string, run func(cmd *cobra.Command, args []string, in any) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: use(verb, o), Short: cmp.Or(short, o.Summary), Args: Arguments(cobra.ExactArgs(strings.Count(o.Path, ":"))),
	}
	fields := fieldsOf(cmd, o.In)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		in, err := fields.request(cmd, o)
		if err != nil {
			return err
		}
		return run(cmd, args, in)
	}
	return cmd
}

// use is the line of usage of a command for an operation.
func use(verb string, o api.Row) string {
	below, owned := strings.CutPrefix(o.Path, api.OrganizationsPath+"/:id")
	if owned {
		verb += " ORGANIZATION"
	}
	for part := range strings.SplitSeq(below, "/") {
		if kind, named := strings.CutPrefix(part, ":"); named {
			verb += " " + called(kind)
		}
	}
	return verb
}

// show is a command that prints the resulting resource.
func show[In, Out, T any](n noun[T], verb string, o api.Operation[In, Out], short string, examples ...string) *cobra.Command {
	cmd := commandFor(verb, o.Row, short, func(cmd *cobra.Command, args []string, in any) error { return n.show(cmd, o.Row, args, in) })
	cmd.Example = strings.Join(examples, "\n")
	return cmd
}

// list is a command that prints all resources, or those that match its flags.
func list[In, Out, T any](n noun[T], verb string, o api.Operation[In, Out], short string) *cobra.Command {
	return commandFor(verb, o.Row, short, func(cmd *cobra.Command, args []string, in any) error {
		query, _ := in.(url.Values)
		return n.list(cmd, o.Row, args, query, 0)
	})
}

// say is a command that prints a confirmation, with its last argument for %s.
func say[In, Out any](t *target, verb string, o api.Operation[In, Out], short, said string) *cobra.Command {
	return commandFor(verb, o.Row, short, func(cmd *cobra.Command, args []string, in any) error {
		return t.do(cmd, o.Row, args, in, "%s", strings.Replace(said, "%s", strings.Join(args[max(0, len(args)-1):], ""), 1))
	})
}

// show runs an operation that returns one resource, and prints it.
func (n *noun[T]) show(cmd *cobra.Command, o api.Row, args []string, in any) error {
	one := new(T)
	if err := n.target.send(cmd, o, args, in, one); err != nil {
		return err
	}
	return n.print(cmd, one)
}

// print prints one resource.
func (n *noun[T]) print(cmd *cobra.Command, one *T) error {
	if n.table != nil {
		return n.target.print(cmd.OutOrStdout(), one, n.table(one))
	}
	t := detailed(one)
	if n.more != nil {
		t.rows = append(t.rows, n.more(one)...)
	}
	t.begin(strings.Split(n.first, ", "))
	return n.target.print(cmd.OutOrStdout(), one, t)
}

// list prints the resources that match a query, at most limit of them; 0 is all.
func (n *noun[T]) list(cmd *cobra.Command, o api.Row, args []string, query url.Values, limit int) error {
	c, path, err := n.target.find(cmd, o, args)
	if err != nil {
		return err
	}
	all, err := every[T](cmd.Context(), c, path, listIn(o.Out), query, limit)
	if err != nil {
		return err
	}
	return n.target.print(cmd.OutOrStdout(), all, listed(all, n.columns, n.computed, n.none))
}

// listIn returns the member of a response that has the rows: the first list.
func listIn(answer reflect.Type) string {
	for _, field := range api.FieldsOf(answer, nil) {
		if field.Type.Kind() == reflect.Slice {
			return field.Path
		}
	}
	return ""
}
