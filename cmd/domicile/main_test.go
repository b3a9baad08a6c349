package main

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/cli"
)

func TestUsage_reportsInvalidCommandLines(t *testing.T) {
	dir := t.TempDir()
	for name, test := range map[string]struct {
		args []string
		code int
		part string
	}{
		"extra argument":     {[]string{"dev", "stop"}, 2, "accepts 1 arg"},
		"unknown PKI":        {[]string{"pki", "frobnicate"}, 2, "no subcommand"},
		"required flag":      {[]string{"pki", "init"}, 2, `required flag(s) "region" not set; usage: domicile pki init`},
		"two required flags": {[]string{"init", "us", "--dir", dir}, 2, `"url", "node" not set`},
		"invalid flag value": {[]string{"dev", "--base-port", "many"}, 2, "invalid argument"},
		"port out of range":  {[]string{"dev", "--base-port", "70000", "--data", dir}, 2, "must be between 1 and"},
		"long path":          {[]string{"dev", "--data", strings.Repeat("x", 200)}, 2, "choose a shorter directory"},
		"missing file":       {[]string{"serve", "--config", "/nonexistent"}, 1, "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			root := newRootCommand()
			root.SetOut(io.Discard)
			err := cli.Execute(t.Context(), root, test.args)
			if code := cli.ExitCode(err); code != test.code || !strings.Contains(err.Error(), test.part) ||
				strings.Contains(err.Error(), "strconv") {
				t.Fatalf("exit %d %q, want %d %q", code, err, test.code, test.part)
			}
		})
	}
}

// Every command must have the -o flag, so that scripts can get its output as JSON.
func TestOutput_everyCommandHasOutputFlag(t *testing.T) {
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			walk(child)
		}
		if flag := cmd.Flag("output"); !cmd.HasSubCommands() && (flag == nil || flag.Shorthand != "o") {
			t.Errorf("%s has no -o", cmd.CommandPath())
		}
	}
	walk(newRootCommand())
}
