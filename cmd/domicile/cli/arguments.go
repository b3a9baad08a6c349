package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Execute runs a command line.
func Execute(ctx context.Context, root *cobra.Command, args []string) error {
	root.SetArgs(hyphenated(root, args))
	return root.ExecuteContext(ctx)
}

// oldID is an id from before ids began with a letter or digit: 32 bytes as base64url, of which one in 64 began with a hyphen.
var oldID = regexp.MustCompile(`^-[A-Za-z0-9_-]{42}$`)

// hyphenated moves an id that begins with a hyphen behind "--", so that it is not read as a flag. It is the command's last argument.
func hyphenated(root *cobra.Command, args []string) []string {
	at := slices.IndexFunc(args, oldID.MatchString)
	if at < 1 || slices.Contains(args[:at], "--") || takesValue(root, args, args[at-1]) {
		return args
	}
	return slices.Concat(args[:at], args[at+1:], []string{"--", args[at]})
}

// takesValue reports whether a word of a command line is a flag of which the next word is the value.
func takesValue(root *cobra.Command, args []string, word string) bool {
	cmd, _, err := root.Find(args)
	if err != nil || !strings.HasPrefix(word, "-") || strings.Contains(word, "=") {
		return false
	}
	name, isLong := strings.CutPrefix(word, "--")
	flag := cmd.Flag(name)
	if !isLong {
		flag = cmd.Flags().ShorthandLookup(word[len(word)-1:])
	}
	return flag != nil && flag.NoOptDefVal == ""
}
