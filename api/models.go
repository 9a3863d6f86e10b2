package api

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// modelsTag is the ETag of the newest entry in the list of accepted models, and of any other.
func modelsTag(number uint64) string { return "m" + strconv.FormatUint(number, 10) }

// entryOf returns the number in a tag that [modelsTag] has made, with what an answer
// that is stale adds to it. It reports false for any other text.
func entryOf(tag string) (uint64, bool) {
	tag, quoted := strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `"m`)
	digits, _, _ := strings.Cut(strings.TrimSuffix(tag, `"`), "-")
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, quoted && err == nil
}

func (s *Server) addModels(api huma.API) {
	huma.Register(api, s.operation(http.MethodPost, "/v1/models/rollback", "roll-models-back", "Make earlier models current again, from the next inference run on",
		route{verb: access.Update, resource: "models"}, http.StatusNotFound, http.StatusConflict, http.StatusPreconditionFailed, http.StatusUnsupportedMediaType, http.StatusRequestEntityTooLarge,
	), s.rollBack)
	huma.Register(api, s.operation(http.MethodGet, "/v1/models/detail", "get-model-detail", "An entry of the list of accepted models, with the scores of its forecasters",
		route{verb: access.Get, resource: "models"}, http.StatusNotFound), s.getModelDetail)
}

type modelDetailInput struct {
	Model string `query:"model" maxLength:"100" default:"current" doc:"The run that trained the models, the number of their entry, or current"`
}

type modelDetailOutput struct{ Body wire.ModelDetail }

func (s *Server) getModelDetail(ctx context.Context, in *modelDetailInput) (*modelDetailOutput, error) {
	d, err := s.config.View.ModelDetail(ctx, in.Model)
	if schemas.CodeOf(err) == schemas.CodeInvalidConfig {
		err = newProblem(http.StatusNotFound, schemas.CodeNotFound, err.Error())
	}
	if err != nil {
		return nil, fail(ctx, err)
	}
	return &modelDetailOutput{d}, nil
}

type rollbackInput struct {
	IfMatch string `header:"If-Match" doc:"The ETag of the answer of GET /v1/models. If the models have changed since, the rollback fails"`
	Body    wire.Rollback
}

type rollbackOutput struct {
	ETag string `header:"ETag" doc:"The version of the current models"`
	Body wire.RolledBack
}

func (s *Server) rollBack(ctx context.Context, in *rollbackInput) (*rollbackOutput, error) {
	what := "to " + in.Body.Model
	for _, x := range []struct {
		said bool
		word string
	}{{in.Body.Hold, "hold"}, {in.Body.DryRun, "dry run"}, {in.Body.Reason != "", in.Body.Reason}} {
		if x.said {
			what += ", " + x.word
		}
	}
	infoOf(ctx).what = what
	if s.config.Rollback == nil {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "the models of this installation cannot be rolled back here"))
	}
	from := uint64(0)
	if in.IfMatch != "" && in.IfMatch != "*" {
		var ok bool
		if from, ok = entryOf(in.IfMatch); !ok || from == 0 {
			return nil, fail(ctx, newProblem(http.StatusPreconditionFailed, schemas.CodeConflict, fmt.Sprintf("If-Match must be the ETag of GET /v1/models, but is %.40q", in.IfMatch)))
		}
	}
	done, err := s.config.Rollback(ctx, from, in.Body)
	switch {
	case from != 0 && schemas.CodeOf(err) == schemas.CodeConflict:
		return nil, fail(ctx, newProblem(http.StatusPreconditionFailed, schemas.CodeConflict, err.Error()))
	case err != nil:
		return nil, fail(ctx, err)
	}
	number := done.Number
	if done.DryRun && done.Changed {
		number-- // what would be its successor is not there
	}
	if done.Changed && !done.DryRun {
		// Who looks next is to see it. Where it cannot be read just now, they will later.
		_ = s.config.View.Refresh(ctx)
	}
	return &rollbackOutput{`"` + modelsTag(number) + `"`, done}, nil
}
