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
	root.SetArgs(escapeLegacyID(root, args))
	return root.ExecuteContext(ctx)
}

// legacyID is an id from before ids began with a letter or digit: 32 bytes as base64url, of which one in 64 began with a hyphen.
var legacyID = regexp.MustCompile(`^-[A-Za-z0-9_-]{42}$`)

// escapeLegacyID moves an id that begins with a hyphen behind "--", so that it is not read as a flag. It is the command's last argument.
func escapeLegacyID(root *cobra.Command, args []string) []string {
	i := slices.IndexFunc(args, legacyID.MatchString)
	if i < 1 || slices.Contains(args[:i], "--") || takesValue(root, args, args[i-1]) {
		return args
	}
	return slices.Concat(args[:i], args[i+1:], []string{"--", args[i]})
}

// takesValue reports whether a word of a command line is a flag of which the next word is the value.
func takesValue(root *cobra.Command, args []string, arg string) bool {
	cmd, _, err := root.Find(args)
	if err != nil || !strings.HasPrefix(arg, "-") || strings.Contains(arg, "=") {
		return false
	}
	name, isLong := strings.CutPrefix(arg, "--")
	flag := cmd.Flag(name)
	if !isLong {
		flag = cmd.Flags().ShorthandLookup(arg[len(arg)-1:])
	}
	return flag != nil && flag.NoOptDefVal == ""
}
