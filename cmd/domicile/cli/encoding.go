package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"

	"domicile/internal/textfile"
)

const encodingExamples = "such as windows-1252, windows-1250 or shift_jis"

func addEncodingFlag(cmd *cobra.Command, e *encoding.Encoding) {
	cmd.Flags().Func("encoding", "`name` of the encoding of all files without a byte-order mark, "+encodingExamples+" (default: UTF-8)",
		func(name string) (err error) {
			if *e, err = htmlindex.Get(name); err != nil {
				return errors.New("must be the name of an encoding, " + encodingExamples)
			}
			return nil
		})
}

// suggestEncodingFlag adds the flag to the error for a file that is not valid in its encoding.
func suggestEncodingFlag(err error) error {
	if errors.Is(err, textfile.ErrInvalid) {
		return fmt.Errorf("%w, or pass its encoding with --encoding, %s", err, encodingExamples)
	}
	return err
}
