package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Execute runs the root command with the given arguments.
func Execute(ctx context.Context, root *cobra.Command, args []string) error {
	root.SetArgs(escapeLegacyID(root, args))
	cmd, err := root.ExecuteContextC(ctx)
	// An unknown subcommand also explains errors about the flags that follow it.
	if unknown := checkSubcommand(cmd); unknown != nil {
		if err != nil {
			return unknown
		}
		cmd.PrintErrln("\n" + ErrorMessage(unknown)) // A request for help succeeds, with the help of the parent command.
	}
	return adviseRunningAgain(cmd, err)
}

// legacyID matches an ID that starts with a hyphen. Older IDs were 32 arbitrary bytes encoded in base64url, so one in
// 64 started with a hyphen. New IDs always start with a letter or digit.
var legacyID = regexp.MustCompile(`^-[A-Za-z0-9_-]{42}$`)

// escapeLegacyID prevents an ID with a leading hyphen from being parsed as a flag, by moving the ID after a "--"
// argument. It assumes that the ID is the command's last positional argument.
func escapeLegacyID(root *cobra.Command, args []string) []string {
	i := slices.IndexFunc(args, legacyID.MatchString)
	if i < 1 || slices.Contains(args[:i], "--") || isFlagWithValue(root, args, args[i-1]) {
		return args
	}
	return slices.Concat(args[:i], args[i+1:], []string{"--", args[i]})
}

// isFlagWithValue reports whether arg is a flag that takes the next argument as its value.
func isFlagWithValue(root *cobra.Command, args []string, arg string) bool {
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
