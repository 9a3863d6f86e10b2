package terminal

import (
	"cmp"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
)

// usualWidth is the number of columns that every terminal has.
const usualWidth = 80

// widthOf returns the number of columns that text for people may have: that of the terminal or,
// if the output goes elsewhere, the value of COLUMNS, which programs such as watch set.
func widthOf(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	width, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return max(0, width)
}

// LineWidth returns the number of columns that text for people may have.
func (c Console) LineWidth() int { return cmp.Or(c.Width, usualWidth) }

// words are the parts of a text that are not broken: words, and whole commands in backticks.
var words = regexp.MustCompile("(?:`[^`]*`|[^\\s`]|`)+")

// WrapText breaks a text at spaces, so that its lines have at most so many characters. It does not
// break longer words, nor commands in backticks.
func WrapText(text string, most int) string {
	var b strings.Builder
	used := 0
	for _, word := range words.FindAllString(text, -1) {
		n := utf8.RuneCountInString(word)
		switch {
		case used == 0:
		case used+1+n > most:
			b.WriteByte('\n')
			used = 0
		default:
			b.WriteByte(' ')
			used++
		}
		b.WriteString(word)
		used += n
	}
	return b.String()
}
