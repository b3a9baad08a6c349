package cli

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"weak"

	"github.com/spf13/cobra"
)

var contextNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func newContextCommand() *cobra.Command {
	out := new(Output)
	cmd := NewParentCommand("context", "Save regions under names, and select the one that commands connect to",
		newContextSetCommand(out), newContextListCommand(out), newContextUseCommand(out), newContextUnsetCommand(out),
		newContextDeleteCommand(out))
	cmd.Long = "A context is a name for a region's URL and the path of its token file. Use one with --context NAME, or select it\n" +
		"with 'domicile context use NAME'. Flags and environment variables take precedence over the selected context.\n" +
		"Contexts are stored in domicile/contexts.yaml, below $XDG_CONFIG_HOME or ~/.config."
	out.AddFlag(cmd)
	return cmd
}

func newContextSetCommand(out *Output) *cobra.Command {
	var saved savedContext
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Create or replace a context, without selecting it", Args: ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile context set us --url https://us.example.com --token-file us/operator-token",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if !contextNamePattern.MatchString(args[0]) {
				return UsageErrorf("a context's name has up to 63 letters, digits, dots, hyphens and underscores, and starts with a letter or digit")
			}
			if saved.URL, err = parseRegionURL(saved.URL); err != nil {
				return err
			}
			if saved.TokenFile, err = filepath.Abs(saved.TokenFile); err != nil {
				return err
			}
			// The message omits the path, which may be a token that was pasted by mistake.
			if info, err := os.Stat(saved.TokenFile); err != nil || !info.Mode().IsRegular() {
				return UsageErrorf("--token-file must be the path of an existing, regular file")
			}
			return out.changeContexts(cmd, "Saved context "+args[0]+".", func(f *contextFile) error {
				f.Contexts[args[0]] = saved
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&saved.URL, "url", "", "URL of the region")
	cmd.Flags().StringVar(&saved.TokenFile, "token-file", "", "file that contains the operator token or an API key; only its path is saved")
	// Both are always required, so that a new URL never inherits the token of the old one.
	_ = cmd.MarkFlagRequired("url")
	_ = cmd.MarkFlagRequired("token-file")
	return cmd
}

func newContextListCommand(out *Output) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the contexts, and show which one is selected", Args: ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file, err := readContexts()
			if err != nil {
				return err
			}
			all := []map[string]any{}
			t := table{headers: []string{"NAME", "SELECTED", "URL", "TOKEN FILE"}, emptyText: "No contexts. Create one with 'domicile context set'."}
			for _, name := range file.names() {
				saved, isSelected := file.Contexts[name], name == file.Selected
				all = append(all, map[string]any{"name": name, "selected": isSelected, "url": saved.URL, "token_file": saved.TokenFile})
				t.rows = append(t.rows, []string{name, formatBool(isSelected), saved.URL, saved.TokenFile})
			}
			if file.Selected != "" {
				warnOfVariables(cmd, nil)
			}
			return out.print(cmd.OutOrStdout(), all, t)
		},
	}
}

func newContextUseCommand(out *Output) *cobra.Command {
	return &cobra.Command{
		Use: "use NAME", Short: "Select the context for commands that name no region", Args: ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile context use us", ValidArgsFunction: completeContexts, PostRun: warnOfVariables,
		RunE: func(cmd *cobra.Command, args []string) error {
			return out.changeContexts(cmd, "Selected context "+args[0]+".", func(f *contextFile) error {
				f.Selected = args[0]
				return f.checkExists(args[0])
			})
		},
	}
}

func newContextUnsetCommand(out *Output) *cobra.Command {
	return &cobra.Command{
		Use: "unset", Short: "Clear the selection, so that every command must name its region", Args: ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return out.changeContexts(cmd, "No context is selected.", func(f *contextFile) error {
				f.Selected = ""
				return nil
			})
		},
	}
}

func newContextDeleteCommand(out *Output) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a context, but keep its token file", Args: ValidateArgs(cobra.ExactArgs(1)),
		ValidArgsFunction: completeContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			return out.changeContexts(cmd, "Deleted context "+args[0]+".", func(f *contextFile) error {
				err := f.checkExists(args[0])
				delete(f.Contexts, args[0])
				if f.Selected == args[0] {
					f.Selected = ""
				}
				return err
			})
		},
	}
}

// changeContexts updates the contexts file, and prints the result if that succeeds.
func (o *Output) changeContexts(cmd *cobra.Command, result string, change func(*contextFile) error) error {
	if err := updateContexts(cmd.Context(), change); err != nil {
		return err
	}
	return o.PrintResult(cmd.OutOrStdout(), "%s", result)
}

func warnOfVariables(cmd *cobra.Command, _ []string) {
	for _, name := range regionVariables {
		if _, isSet := os.LookupEnv(name); isSet {
			cmd.PrintErrf("Commands ignore the selected context while %s is set.\n", name)
		}
	}
}

func completeContexts(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	file, _ := readContexts() // The command itself reports an unreadable file.
	return file.names(), cobra.ShellCompDirectiveNoFileComp
}

// contextFlag is the value of a flag that names a target's context.
//
// The pointer is weak because cobra never forgets a flag with a completion, and the target leads to all commands.
type contextFlag struct{ target weak.Pointer[target] }

func (t *target) addContextFlag(cmd *cobra.Command, name, usage string) {
	cmd.PersistentFlags().Var(contextFlag{weak.Make(t)}, name, usage)
	_ = cmd.RegisterFlagCompletionFunc(name, completeContexts)
}

// Set implements pflag.Value.
func (f contextFlag) Set(name string) error {
	if f.target.Value().context = name; name == "" {
		return errors.New("must not be empty")
	}
	return nil
}

// String implements pflag.Value.
func (f contextFlag) String() string { return f.target.Value().context }

// Type implements pflag.Value.
func (f contextFlag) Type() string { return "name" }

// announceContext names the region ahead of a prompt or of a change outside the region, if cmd connects through a context.
func announceContext(cmd *cobra.Command) error {
	flag := cmd.Flag("context")
	if flag == nil {
		return nil
	}
	e, err := flag.Value.(contextFlag).target.Value().resolve()
	if err == nil && e.announce != nil {
		e.announce()
	}
	return err
}
