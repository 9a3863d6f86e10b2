// Package minute forecasts a workload's load some minutes ahead, for real-time floors, and goes on
// learning from the workload's own minutes.
//
// One small network does the forecasting. Its [Input] has the readings of the last hour, which the
// controller holds, and a [schemas.Rhythm], which comes with each decision. The rhythm includes a
// [schemas.Pattern] from a [History]: what happened at the same minute of earlier hours and days.
//
// Every workload starts with the [Pretrained] weights. Each night, a [Learner] trains them a little
// further, and keeps the result if it is better on hours that no training sees. The pipeline train and
// all replays use the same Learner. They differ only in the [Gradient]: the pipeline's is Gorgonia's,
// which this package does not link.
package minute
