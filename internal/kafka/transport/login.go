package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Mechanism is a franz-go SASL mechanism that can be told about failed authentication.
type Mechanism interface {
	sasl.Mechanism
	// Refused tells the mechanism that a broker has refused its credentials. The SASL session cannot detect that itself,
	// because a broker may answer SASL_AUTHENTICATION_FAILED without a challenge, as Redpanda and Strimzi's OAuth library do.
	Refused()
}

// Login returns the mechanism for the given SASL settings. The timeout bounds each request for a token or for AWS credentials.
func Login(s security.SASL, timeout time.Duration) (Mechanism, error) {
	switch s.Mechanism {
	case security.MechanismOAuthBearer:
		if s.OAuth == nil {
			return nil, fmt.Errorf("%s needs a token endpoint and client credentials", s.Mechanism)
		}
		tokens, err := newTokens(*s.OAuth, timeout)
		if err != nil {
			return nil, err
		}
		return login{Mechanism: oauth.Oauth(tokens.auth), description: s.String(), refused: tokens.replace}, nil
	case security.MechanismAWSMSKIAM:
		return awsLogin(s, timeout)
	}
	if s.Username == "" || s.Password == "" {
		return nil, fmt.Errorf("%s needs a user name and a password", cmp.Or(s.Mechanism, "a login"))
	}
	auth := scram.Auth{User: s.Username, Pass: string(s.Password), IsToken: s.DelegationToken}
	l := login{description: s.String()}
	switch s.Mechanism {
	case security.MechanismPlain:
		l.Mechanism = plain.Auth{User: s.Username, Pass: string(s.Password)}.AsMechanism()
	case security.MechanismScramSHA256:
		l.Mechanism = auth.AsSha256Mechanism()
	case security.MechanismScramSHA512:
		l.Mechanism = auth.AsSha512Mechanism()
	default:
		return nil, fmt.Errorf("unknown mechanism %q; use one of %s", s.Mechanism, strings.Join(security.Mechanisms, ", "))
	}
	return l, nil
}

// login wraps a SASL mechanism and classifies its errors.
type login struct {
	sasl.Mechanism
	// description names the mechanism and the user, for error messages.
	description string
	// refused, if set, is called when the broker refuses the credentials.
	refused func()
}

// Refused implements Mechanism.
func (l login) Refused() {
	if l.refused != nil {
		l.refused()
	}
}

// Authenticate implements sasl.Mechanism.
func (l login) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	session, first, err := l.Mechanism.Authenticate(ctx, host)
	if err != nil {
		return nil, nil, l.failed(err)
	}
	return loginSession{Session: session, login: l}, first, nil
}

func (l login) failed(err error) error {
	if NotConnected(err) || errors.Is(err, ErrClosed) {
		return err
	}
	return fmt.Errorf("%w with %s: %w", ErrAuthentication, l.description, err)
}

type loginSession struct {
	sasl.Session
	login login
}

// Challenge implements sasl.Session.
func (s loginSession) Challenge(answer []byte) (bool, []byte, error) {
	done, next, err := s.Session.Challenge(answer)
	if err != nil {
		err = s.login.failed(err)
	}
	return done, next, err
}

// Advice tells the user what to check when a broker refuses authentication.
func Advice(s *security.SASL) string {
	switch {
	case s == nil:
		return "the listener requires a login: configure a mechanism and credentials"
	case s.Mechanism == security.MechanismOAuthBearer:
		return fmt.Sprintf("check which issuer, audience, keys and SASL extensions the broker expects, and that its clock matches that of %s", s.OAuth.Endpoint())
	case s.Mechanism == security.MechanismAWSMSKIAM:
		return "check that the credentials are valid, and that the policy of their role or user allows kafka-cluster:Connect"
	default:
		return "check that the user exists for this mechanism, and that the password is correct"
	}
}
