// Package forecast forecasts time series with a season, such as the hourly requests or
// the CPU usage of a service. It needs the values alone, without any training, and
// returns quantiles:
//
//	usage := forecast.Series{Values: values, Step: time.Hour} // two weeks, the oldest first
//	day, err := usage.Forecast(24)
//	if err != nil {
//		return err
//	}
//	fmt.Println(day.At(8, .5), day.At(8, .9)) // median and 90 % quantile of the ninth hour
//
// The forecast is the one from which the autoscaler of this repository decides. It mixes
// three forecasters, each by its errors on the last seven days of the series:
//
//   - seasonal naive repeats the last season;
//   - the bank weighs simple candidates, such as medians over days and the last value, by
//     their errors on the newest days of the series;
//   - a small neural network, which ships with the package, corrects these weights. With a
//     season of 96 steps, a second one reads the series itself and revises the first day.
//
// # Requirements
//
// Values must not be below 0, and are NaN where they are missing. A forecast needs a day of
// history, half of a day's values, and one value of the last day. So there is a forecast
// during an outage and right after it. Its quantiles are wider. The bank takes part from two
// days on and the network from three. A weekly pattern needs two weeks. Where a step is
// longer than an hour, seasons count instead of days.
//
// # Accuracy
//
// Package traces holds the usage of sixteen real workloads. On their second halves,
// which the network was not trained on, the mean absolute error of the next day is smaller
// than that of seasonal naive for fourteen of them, and 28 % smaller in the median. The
// 90 % quantile covers 86 % of the values. [Series.Backtest] measures a series of your own.
package forecast
