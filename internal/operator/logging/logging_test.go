package logging

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/sluice-kafka/sluice/internal/operator/options"
)

func TestLogLevelSelectsWhichEntriesAreWritten(t *testing.T) {
	tests := map[string]string{
		"error": "bad",
		"info":  "bad message",
		"0":     "bad message",
		"debug": "bad message detail",
		"4":     "bad message detail trace",
	}
	for level, want := range tests {
		t.Run(level, func(t *testing.T) {
			var out bytes.Buffer
			log, err := New(options.Log{Level: level, Format: options.LogFormatJSON}, &out)
			if err != nil {
				t.Fatal(err)
			}
			log.Error(errors.New("cause"), "bad")
			log.Info("message")
			log.V(1).Info("detail")
			log.V(4).Info("trace")
			var got []string
			for line := range strings.Lines(out.String()) {
				var entry struct {
					Message string `json:"msg"`
				}
				if err := json.Unmarshal([]byte(line), &entry); err != nil {
					t.Fatalf("line %q is not JSON: %v", line, err)
				}
				got = append(got, entry.Message)
			}
			if strings.Join(got, " ") != want {
				t.Fatalf("logged %v, want %s", got, want)
			}
		})
	}
}

func TestLogEntriesAreReadableInJSONAndConsoleFormat(t *testing.T) {
	tests := map[string]struct{ format, want string }{
		"JSON":    {options.LogFormatJSON, `"msg":"Closing a batch","topic":"kafka/orders","took":"1.5s"}`},
		"console": {options.LogFormatConsole, "Closing a batch"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			log, err := New(options.Log{Level: "info", Format: tc.format}, &out)
			if err != nil {
				t.Fatal(err)
			}
			log.Info("Closing a batch", "topic", "kafka/orders", "took", 1500*time.Millisecond)
			if !strings.Contains(out.String(), tc.want) {
				t.Fatalf("logged %s, want %s in it", out.String(), tc.want)
			}
		})
	}
}

func TestUnknownLogLevelIsRefused(t *testing.T) {
	if _, err := New(options.Log{Level: "loud"}, &bytes.Buffer{}); err == nil {
		t.Fatal("not refused")
	}
}

func TestWriteRefusedByATerminatingNamespaceIsLoggedAsInfo(t *testing.T) {
	for cause, want := range map[metav1.CauseType]string{corev1.NamespaceTerminatingCause: "info", metav1.CauseTypeForbidden: "error"} {
		var out bytes.Buffer
		log, err := New(options.Log{Level: "info", Format: options.LogFormatJSON}, &out)
		if err != nil {
			t.Fatal(err)
		}
		refusal := apierrors.NewForbidden(corev1.Resource("events"), "orders", errors.New("no"))
		refusal.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: cause}}
		log.WithName("events").WithValues("a", 1).Error(refusal, "rejected", "event", "the topic is deleted")
		var entry struct{ Level, Event string }
		if err := json.Unmarshal(out.Bytes(), &entry); err != nil || entry.Level != want || entry.Event != "the topic is deleted" {
			t.Errorf("%s: %v, and the entry %s", cause, err, &out)
		}
	}
}
