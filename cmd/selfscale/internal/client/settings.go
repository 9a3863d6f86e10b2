package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// tellSettings lists the settings of a component with their sources, if the server knows those.
func tellSettings(c cli.Console, x *wire.Component, form string) error {
	if len(x.Sources) == 0 {
		return nil
	}
	values := map[string]any{"profile": x.Profile}
	data, err := json.Marshal(x.Policy)
	if err == nil {
		err = json.Unmarshal(data, &values)
	}
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	t := cli.NewTable(cli.Left("  SETTING"), cli.Left("VALUE"), cli.Left("SOURCE"))
	for _, s := range schemas.AllSettings() {
		if source := x.Sources[s.Name]; source != "" || s.Name == "mode" {
			t.Row("  "+s.Name, settingValue(values[s.Name]), cmp.Or(source, "the built-in default"))
		}
	}
	if _, err := io.WriteString(c.Out, "\nSettings:\n"); err != nil {
		return err
	}
	if err := show(c, form, t); err != nil {
		return err
	}
	text := wrap("All other settings have their built-in defaults.", "  ", c.LineWidth())
	if p := x.Promotion; p != nil {
		state := "It is not ready for mode Auto."
		if x.Policy.Mode == schemas.Auto {
			state = "It was promoted to mode Auto."
		} else if p.Ready {
			state = "It is ready for mode Auto."
		}
		text += "\n" + wrap(state+" "+p.Message, "", c.LineWidth())
	}
	if x.ModeNote != "" {
		text += "\n" + x.ModeNote + "\n" // in one piece, so that its command can be copied
	}
	_, err = io.WriteString(c.Out, text)
	return err
}

func settingValue(value any) string {
	switch value := value.(type) {
	case nil:
		return "-"
	case []any:
		return fmt.Sprint("a list of ", len(value))
	default:
		return fmt.Sprint(value)
	}
}

// inheritedMode returns the mode of a service whose policy names none: that of a component without a mode of its own.
func inheritedMode(ctx context.Context, api *Connection, p *wire.ServicePolicy, patch map[string]any) schemas.Mode {
	components := api.listed[service{p.Namespace, p.Service}]
	if _, changed := patch["mode"]; changed || components == nil {
		now, err := take(api.Components(ctx, client.Query{Namespace: p.Namespace, Service: p.Service}), 0)
		if err != nil {
			return "not known now"
		}
		components = now.Items
	}
	for _, x := range components {
		if p.Components[x.ID.Component].Mode == nil && !x.Paused {
			return x.Policy.Mode
		}
	}
	return schemas.Shadow
}
