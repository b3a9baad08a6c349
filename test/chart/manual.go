package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// readCommands returns all commands in a section of a page in docs/operate.
func readCommands(page, heading string) (string, error) {
	manual, err := os.ReadFile("docs/operate/" + page)
	_, section, _ := strings.Cut(string(manual), "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	commands := regexp.MustCompile(`(?m)^ {4,}\S.*$`).FindAllString(section, -1)
	if err != nil || len(commands) == 0 {
		return "", errors.Join(fmt.Errorf("the manual has no commands under %q", heading), err)
	}
	return strings.Join(commands, "\n"), nil
}

// runDocsSection runs all commands in a section of a page in docs/operate.
func (s *scenario) runDocsSection(ctx context.Context, page, heading string) error {
	commands, err := readCommands(page, heading)
	if err != nil {
		return err
	}
	return s.runScript(ctx, commands)
}

// runScript runs a Bash script in an operator's environment. The script has access to the domicile binary, the region's
// URL and the operator token.
func (s *scenario) runScript(ctx context.Context, script string) error {
	token := filepath.Join(s.dir, "operator-token")
	if err := os.WriteFile(token, []byte(s.operator), 0o600); err != nil {
		return err
	}
	return runProgram(ctx, "env", "PATH="+filepath.Join(s.dir, "image/usr/bin")+":"+os.Getenv("PATH"),
		"DOMICILE_URL="+s.url, "DOMICILE_TOKEN_FILE="+token, "bash", "-euxc", script)
}
