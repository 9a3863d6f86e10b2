package view

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/models"
)

// ModelDetail returns the entry of a store that has a name, see [models.Find]. Current is the newest
// entry that can be used.
func ModelDetail(ctx context.Context, store *artifact.Store, current artifact.Head, name string) (d wire.ModelDetail, err error) {
	r := models.RecordOf(current)
	if name != models.Current {
		if r, err = models.Find(ctx, store, name); err != nil {
			return d, err
		}
	}
	trained, err := models.Read(ctx, store, r.Head)
	if err != nil {
		return d, err
	}
	var tally models.Tally
	for _, t := range trained {
		tally.Add(t.Model)
		m := *t.Model
		m.Scores = nil
		record, err := json.Marshal(m)
		if err != nil {
			return d, schemas.WithCode(schemas.CodeInternal, err)
		}
		d.Models = append(d.Models, record)
	}
	for _, s := range models.Standings(trained) {
		d.Standings = append(d.Standings, wire.Standing{Forecaster: s.Forecaster, Steps: fmt.Sprintf("%d-%d", s.Band.First, s.Band.Last), RelLoss: s.RelLoss, RelMAE: s.RelMAE, Series: s.Series})
	}
	d.ModelEntry = ModelEntry(r, tally.Summary())
	d.Current = r.Head.Number == current.Number
	return d, nil
}

// ModelDetail is [ModelDetail] for the store of the view.
func (v *View) ModelDetail(ctx context.Context, name string) (wire.ModelDetail, error) {
	number := v.current.Load().models.Number()
	if number == 0 {
		return wire.ModelDetail{}, schemas.Errorf(schemas.CodeNotFound, "the installation has no models yet")
	}
	v.detailing.Lock()
	defer v.detailing.Unlock()
	current, err := v.asked.ReadHead(ctx, schemas.ModelsHead, number)
	if err != nil {
		return wire.ModelDetail{}, err
	}
	return ModelDetail(ctx, v.asked, current, name)
}
