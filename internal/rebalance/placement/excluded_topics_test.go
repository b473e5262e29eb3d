package placement

import (
	"strings"
	"testing"
)

func TestParseShareAcceptsOnlyValidPercentages(t *testing.T) {
	for text, want := range map[string]float64{
		"85%": 0.85, " 4.2% ": 0.042, "100%": 1,
		"": 0, "%": 0, "85": 0, "0.85": 0, "0%": 0, "-1%": 0, "101%": 0, "NaN%": 0, "Inf%": 0, "85 %": 0, "85%%": 0,
	} {
		got, err := ParsePercent(text)
		if (err == nil) != (want > 0) || got < want-1e-9 || got > want+1e-9 {
			t.Errorf("%q is read as %v (%v), want %v", text, got, err, want)
		}
	}
}

func TestParseTopicsAcceptsOnlyValidRegularExpressions(t *testing.T) {
	for text, want := range map[string]string{
		"audit-.*|orders": "audit-1 orders", "orders": "orders", "(?i)ORDERS": "orders", "": "",
		"(?!orders).*": "refused", "(": "refused", ")|(.*": "refused",
		strings.Repeat("a", 5000): "refused", strings.Repeat(".{1000}", 50): "refused",
	} {
		matches, err := ParseTopics(text)
		got := "refused"
		if err == nil {
			var topics []string
			for _, topic := range []string{"audit-1", "orders", "orders-2", "my-orders"} {
				if matches(topic) {
					topics = append(topics, topic)
				}
			}
			got = strings.Join(topics, " ")
		}
		if got != want {
			t.Errorf("%.30q matches %q (%v), want %q", text, got, err, want)
		}
	}
}
