package cli

import (
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
)

func registerSelector(cmd *cobra.Command, selector *string) {
	cmd.Flags().StringVarP(selector, "selector", "l", "", "select workloads by their own or their autoscaler's `labels`, such as tier=web,team!=payments")
}

// checkSelector also refuses an empty selector, which an unset variable of a shell would make, and which would match everything.
func checkSelector(cmd *cobra.Command, text string) error {
	if selector, err := labels.Parse(text); err != nil || selector.Empty() {
		return usagef(cmd, "--selector must be a label selector such as tier=web, but is %q", text)
	}
	return nil
}
