package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// componentArgument is the argument of the commands about one component.
const componentArgument = "[[namespace/]group/]workload"

// aboutNames explains that argument.
const aboutNames = `Name a workload as WORKLOAD, NAMESPACE/WORKLOAD, GROUP/WORKLOAD or NAMESPACE/GROUP/WORKLOAD. A group
is the workloads that share one ScalingPolicy. If several workloads match, the command takes the one
in the namespace of your kubeconfig context. If none of them is there, it lists the matches.`

// registerNamespace adds the flag for the namespace of a component.
func registerNamespace(cmd *cobra.Command, namespace *string) {
	cmd.Flags().StringVarP(namespace, "namespace", "n", "", "namespace of the workload (default: search all, and prefer that of the kubeconfig context)")
}

// parseComponent reads the name of a component. Parts that the name lacks are empty.
func parseComponent(cmd *cobra.Command, name, namespace string) (*schemas.ComponentID, error) {
	id := schemas.ComponentID{Component: name}
	if strings.Contains(name, "/") {
		var err error
		if id, err = schemas.ParseComponentID(name); err != nil {
			return nil, usagef(cmd, "%s", err)
		}
	} else if err := (schemas.ComponentID{Service: name, Component: name}).Validate(); err != nil {
		return nil, usagef(cmd, "%s", err)
	}
	if namespace == "" || namespace == id.Namespace {
		return &id, nil
	}
	if id.Namespace != "" {
		return nil, usagef(cmd, "--namespace must be that of %s, but is %q", name, namespace)
	}
	if id.Namespace = namespace; id.Service == namespace { // namespace/workload
		id.Service = ""
	}
	return &id, nil
}

// oneComponent reads the argument of a command about one component.
func oneComponent(cmd *cobra.Command, args []string, namespace string, required bool) (*schemas.ComponentID, error) {
	switch {
	case len(args) == 0 && !required:
		if namespace != "" {
			return nil, usagef(cmd, "--namespace goes with a workload, but none is named")
		}
		return nil, nil
	case len(args) != 1 && !required:
		return nil, usagef(cmd, "%s takes at most one workload, but was given %d", cmd.Name(), len(args))
	case len(args) != 1:
		return nil, usagef(cmd, "%s takes one workload, but was given %d", cmd.Name(), len(args))
	}
	return parseComponent(cmd, args[0], namespace)
}
