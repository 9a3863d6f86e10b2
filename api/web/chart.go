package web

// The files of the chart library.
const (
	chartScript = "page/third-party/uplot/uPlot.iife.min.js"
	chartStyle  = "page/third-party/uplot/uPlot.min.css"
)

// Chart returns the library that draws the page's charts, for pages that stand alone: a script
// that defines uPlot, and its style sheet.
func Chart() (script, style string, err error) {
	js, err := embedded.ReadFile(chartScript)
	if err != nil {
		return "", "", err
	}
	css, err := embedded.ReadFile(chartStyle)
	return string(js), string(css), err
}
