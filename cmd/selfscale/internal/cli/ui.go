package cli

import "github.com/spf13/cobra"

// UIOptions are the flags of selfscale ui. The installation is always one in a cluster.
type UIOptions struct {
	ServerOptions
	// Port is the port on this machine, or 0 for any free one.
	Port      uint16
	NoBrowser bool
}

func newUI(do *Commands, console Console) *cobra.Command {
	var o UIOptions
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Open the web UI of the installation in your cluster",
		Long: `ui finds self-scaling in the cluster of your kubeconfig, forwards a local port to it, and
opens the web UI in your browser. It runs until you press Ctrl+C.

You need no token. Your RBAC permissions in the cluster decide whether you can change
settings or only read them, as they do for the other commands. The address that ui prints
has a random part, and whoever knows it acts as you, so do not share it.`,
		Example: `  selfscale ui

  # on a machine without a browser; reach the port with ssh -L 8080:127.0.0.1:8080
  selfscale ui --no-browser --port 8080`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.checkIdentity(cmd); err != nil {
				return err
			}
			return do.UI(cmd.Context(), o, console)
		},
	}
	cmd.Flags().Uint16Var(&o.Port, "port", 0, "local `port` to listen on, at 127.0.0.1 (default: any free one)")
	cmd.Flags().BoolVar(&o.NoBrowser, "no-browser", false, "print the address, but do not open a browser")
	o.registerCluster(cmd, do)
	return cmd
}
