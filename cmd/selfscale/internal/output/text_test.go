package output_test

import (
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
)

func TestTextStaysText(t *testing.T) {
	for _, tt := range []struct{ text, word, cell string }{
		{"out/Web-1.yaml", "out/Web-1.yaml", "out/Web-1.yaml"},
		{"Jo's advice", `'Jo'\''s advice'`, "Jo's advice"},
		{"=SUM(A1)", "'=SUM(A1)'", "'=SUM(A1)"},
		{"a\nb", `$'a\nb'`, "a\nb"},
		{"", "''", ""},
	} {
		if word, cell := output.Word(tt.text), output.Cell(tt.text); word != tt.word || cell != tt.cell {
			t.Errorf("%q is the word %s and the cell %s, want %s and %s", tt.text, word, cell, tt.word, tt.cell)
		}
	}
}
