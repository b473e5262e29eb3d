package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestKafkaErrorCodesMapToSentinelErrorsAndRetriability(t *testing.T) {
	tests := map[string]struct {
		code          int16
		wantIs        error
		wantRetriable bool
	}{
		"unknown topic":                            {code: 3, wantIs: ErrUnknownTopic},
		"topic exists":                             {code: 36, wantIs: ErrTopicExists},
		"deletion disabled":                        {code: 73, wantIs: ErrTopicDeletionDisabled},
		"no right to the topic":                    {code: 29, wantIs: ErrAuthorization},
		"no right to the cluster":                  {code: 31, wantIs: ErrAuthorization},
		"not authenticated":                        {code: 58, wantIs: ErrAuthentication, wantRetriable: true},
		"a mechanism that is not offered":          {code: 33, wantIs: ErrAuthentication, wantRetriable: true},
		"a login where none is expected":           {code: 34, wantIs: ErrAuthentication, wantRetriable: true},
		"invalid partitions":                       {code: 37, wantIs: ErrInvalidPartitions},
		"invalid replication factor":               {code: 38, wantIs: ErrInvalidReplicationFactor},
		"invalid topic":                            {code: 17, wantIs: ErrInvalidTopic},
		"invalid config":                           {code: 40, wantIs: ErrInvalidConfig},
		"invalid request":                          {code: 42, wantIs: ErrInvalidRequest},
		"policy":                                   {code: 44, wantIs: ErrPolicyViolation},
		"throttled":                                {code: 89, wantIs: ErrThrottled, wantRetriable: true},
		"timed out in kafka":                       {code: 7, wantIs: ErrTimeout, wantRetriable: true},
		"no controller":                            {code: 41, wantIs: ErrNotController, wantRetriable: true},
		"retriable to Kafka, without a name here":  {code: kerr.BrokerNotAvailable.Code, wantRetriable: true},
		"a broker that is not registered":          {code: 102, wantIs: ErrBrokerNotRegistered},
		"a feature level that cannot be":           {code: 95, wantIs: ErrInvalidUpdateVersion},
		"a feature update that failed":             {code: 96, wantIs: ErrFeatureUpdateFailed},
		"a version that the broker lacks":          {code: 35, wantIs: ErrUnsupportedVersion},
		"final to Kafka, without a name here":      {code: kerr.InvalidPrincipalType.Code},
		"an unexpected error of the server":        {code: -1},
		"a code that this client does not know of": {code: 9999},
	}
	sentinels := []error{
		ErrUnknownTopic, ErrTopicExists, ErrTopicDeletionDisabled, ErrAuthorization, ErrAuthentication, ErrInvalidPartitions,
		ErrInvalidReplicationFactor, ErrInvalidTopic, ErrInvalidConfig, ErrInvalidRequest, ErrPolicyViolation, ErrThrottled,
		ErrBrokerNotRegistered, ErrInvalidUpdateVersion, ErrFeatureUpdateFailed, ErrUnsupportedVersion,
		ErrTimeout, ErrNotController, ErrUnreachable, ErrTLS, ErrUnusableResponse, ErrClosed,
	}
	op := operation{verb: "create", requiredACL: "CREATE on the topic"}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			err := fmt.Errorf("somewhere: %w", op.itemError("orders", status{code: test.code}))
			for _, sentinel := range sentinels {
				if got, want := errors.Is(err, sentinel), errors.Is(test.wantIs, sentinel); got != want {
					t.Errorf("is %q: %t, want %t", sentinel, got, want)
				}
			}
			if got := IsRetriable(err); got != test.wantRetriable {
				t.Errorf("retriable: %t, want %t", got, test.wantRetriable)
			}
			e, ok := errors.AsType[*Error](err)
			if !ok || e.Code != test.code || e.Name == "" || e.Message == "" {
				t.Errorf("Kafka's own code, name and message were lost: %+v", e)
			}
			if strings.HasSuffix(err.Error(), ".") {
				t.Errorf("%q ends like a sentence, and is part of longer ones", err)
			}
			for _, part := range []string{"create", `"orders"`, fmt.Sprintf("(%d)", test.code)} {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%q does not say %s", err, part)
				}
			}
			if names := strings.Contains(err.Error(), op.requiredACL); names != errors.Is(test.wantIs, ErrAuthorization) {
				t.Errorf("%q: names the ACL: %t", err, names)
			}
		})
	}
}

func TestKafkaErrorCodeZeroGivesNoError(t *testing.T) {
	if err := (operation{}).itemError("orders", status{}); err != nil {
		t.Error(err)
	}
}

func TestErrorIncludesTheExplanationThatTheBrokerSent(t *testing.T) {
	message := "Invalid value soon for configuration retention.ms"
	err := operation{verb: "alter"}.itemError("orders", status{code: kerr.InvalidConfig.Code, message: new(message + ".")})
	if !strings.HasSuffix(err.Error(), "INVALID_CONFIG (40): "+message) {
		t.Error(err)
	}
}

func TestOnlyQuotaErrorsCarryAThrottleTime(t *testing.T) {
	throttled := operation{}.itemError("t", status{code: kerr.ThrottlingQuotaExceeded.Code, throttleMillis: 1500})
	if got := RetryDelay(fmt.Errorf("somewhere: %w", throttled)); got != 1500*time.Millisecond {
		t.Errorf("throttled: %s", got)
	}
	// The throttle of a response says nothing about a topic that failed for
	// another reason.
	invalid := operation{}.itemError("t", status{code: kerr.InvalidConfig.Code, throttleMillis: 1500})
	if got := RetryDelay(invalid); got != 0 {
		t.Errorf("invalid: %s", got)
	}
	if got := RetryDelay(errors.New("other")); got != 0 {
		t.Errorf("other: %s", got)
	}
}

func TestIsRetriableClassifiesErrorsWithoutAKafkaCode(t *testing.T) {
	tests := map[string]struct {
		err  error
		want bool
	}{
		"unreachable":           {err: ErrUnreachable, want: true},
		"not logged in":         {err: ErrAuthentication, want: true},
		"not trusted":           {err: ErrTLS, want: true},
		"timeout":               {err: ErrTimeout, want: true},
		"not answered":          {err: ErrUnusableResponse, want: true},
		"all are passive":       {err: ErrNotController, want: true},
		"closed":                {err: ErrClosed, want: true},
		"the caller gave up":    {err: context.Canceled, want: true},
		"the caller ran out":    {err: context.DeadlineExceeded, want: true},
		"something else":        {err: errors.New("certificate signed by unknown authority")},
		"nothing":               {err: nil},
		"wrapped and retriable": {err: fmt.Errorf("at: %w", ErrUnreachable), want: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			if got := IsRetriable(test.err); got != test.want {
				t.Errorf("got %t, want %t", got, test.want)
			}
		})
	}
}
