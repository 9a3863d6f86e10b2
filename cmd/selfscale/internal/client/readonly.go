package client

import (
	"context"
	"fmt"
	"io"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// warnWithheld says so if one of some components is not in mode Auto only because the installation is read-only.
func warnWithheld(w io.Writer, components ...wire.Component) {
	for i := range components {
		if why := components[i].Withheld; why != "" {
			fmt.Fprintln(w, "Warning:", why)
			return
		}
	}
}

// warnIfReadOnly is [warnWithheld] after a switch to mode Auto. That has succeeded, so a failure is no error.
func (c *Connection) warnIfReadOnly(ctx context.Context, w io.Writer, namespace string) {
	shadows, _ := take(c.Components(ctx, client.Query{Mode: string(schemas.Shadow), Namespace: namespace, Page: largestPage}), 0)
	warnWithheld(w, shadows.Items...)
}
