package api

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
)

type balanceInput struct {
	Namespace string    `query:"namespace" maxLength:"63" doc:"The namespace, or - for workloads without one"`
	Service   string    `query:"service" maxLength:"63"`
	Component string    `query:"component" maxLength:"63"`
	Day       time.Time `query:"day" doc:"Any time of the day whose workloads are listed. The default is the last day"`
	wire.Page
}

type balanceOutput struct {
	StaleSince string `header:"Self-Scaling-Stale-Since"`
	Body       wire.Balance
}

func (s *Server) getBalance(ctx context.Context, in *balanceInput) (*balanceOutput, error) {
	days, components := s.config.View.Balance(view.BalanceQuery{Namespace: in.Namespace, Service: in.Service, Component: in.Component, Day: in.Day, Scope: scopeOf(ctx)})
	asked := question("balance", in.Namespace, in.Service, in.Component, in.Day.String())
	after := 0
	if err := decodeCursor(in.Cursor, asked, &after); err != nil {
		return nil, fail(ctx, err)
	}
	from := min(max(0, after), len(components))
	to := min(from+in.Limit, len(components))
	out := &balanceOutput{Body: wire.Balance{Days: days, Components: components[from:to]}}
	if days == nil {
		out.Body.Days = []wire.BalanceDay{}
	}
	if components == nil {
		out.Body.Components = []wire.ComponentBalance{}
	}
	if to < len(components) {
		out.Body.Next = encodeCursor(asked, to)
	}
	if since := s.staleSince(); since != nil {
		out.Body.StaleSince, out.StaleSince = since, since.Format(time.RFC3339)
	}
	return out, nil
}
