package transport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// withoutAWS hides the AWS configuration of the machine.
func withoutAWS(t *testing.T) {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONFIG_FILE", fileWith(t, ""))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", fileWith(t, ""))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
}

func fileWith(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// roles set the variables as EKS does, with the URL of an issuer.
var roles = map[string]func(t *testing.T, url string){
	"IRSA": func(t *testing.T, url string) {
		t.Setenv("AWS_REGION", "eu-west-1")
		t.Setenv("AWS_ENDPOINT_URL_STS", url+"/sts")
		t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/sluice")
		t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", fileWith(t, "proof"))
	},
	"Pod Identity": func(t *testing.T, url string) {
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url+"/v1/credentials")
		t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", fileWith(t, "proof"))
	},
	"instance role": func(t *testing.T, url string) {
		t.Setenv("AWS_EC2_METADATA_DISABLED", "")
		t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", url)
	},
}

// issuer is a fake of STS, the Pod Identity agent and the instance metadata service. Its first keys expire in half a minute,
// the others in six hours.
type issuer struct {
	issued, refused atomic.Int32
	hangs           atomic.Bool
}

func startIssuer(t *testing.T, role string) *issuer {
	t.Helper()
	i := &issuer{}
	server := httptest.NewServer(i)
	t.Cleanup(server.Close)
	t.Cleanup(server.CloseClientConnections)
	withoutAWS(t)
	roles[role](t, server.URL)
	return i
}

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	proof := r.FormValue("WebIdentityToken") + r.Header.Get("Authorization") + r.Header.Get("X-Aws-Ec2-Metadata-Token")
	switch {
	case r.URL.Path == "/latest/api/token":
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		fmt.Fprint(w, "proof")
	case i.hangs.Load():
		<-r.Context().Done()
	case proof != "proof":
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error><RequestId>%d</RequestId></ErrorResponse>", i.refused.Add(1))
	case strings.HasSuffix(r.URL.Path, "/security-credentials/"):
		fmt.Fprint(w, "sluice")
	default:
		n, lifetime := i.issued.Add(1), 6*time.Hour
		if n == 1 {
			lifetime = 30 * time.Second
		}
		answer := `{"Code": "Success", "AccessKeyId": "KEY-%d", "SecretAccessKey": "tell-nobody", "Token": "session", "Expiration": "%s"}`
		if strings.HasPrefix(r.URL.Path, "/sts") {
			answer = "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>KEY-%d</AccessKeyId>" +
				"<SecretAccessKey>tell-nobody</SecretAccessKey><SessionToken>session</SessionToken><Expiration>%s</Expiration>" +
				"</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"
		}
		fmt.Fprintf(w, answer, n, time.Now().Add(lifetime).UTC().Format(time.RFC3339))
	}
}

func iam(t *testing.T, keys security.SASL, timeout time.Duration) sasl.Mechanism {
	t.Helper()
	keys.Mechanism = security.MechanismAWSMSKIAM
	mechanism, err := NewMechanism(keys, timeout)
	if err != nil {
		t.Fatal(err)
	}
	return mechanism
}

// signer returns the access key and the session token that a broker gets.
func signer(ctx context.Context, mechanism sasl.Mechanism) (string, error) {
	_, first, err := mechanism.Authenticate(ctx, "b-1.demo.abcdef.c2.kafka.eu-west-1.amazonaws.com:9098")
	if err != nil {
		return "", err
	}
	var sent map[string]string
	err = json.Unmarshal(first, &sent)
	key, _, _ := strings.Cut(sent["x-amz-credential"], "/")
	return key + "," + sent["x-amz-security-token"], err
}

func TestCredentialsOfAnAWSRoleAreRenewedAndCached(t *testing.T) {
	for role := range roles {
		t.Run(role, func(t *testing.T) {
			startIssuer(t, role)
			mechanism := iam(t, security.SASL{}, time.Minute)
			for _, want := range []string{"KEY-1,session", "KEY-2,session", "KEY-2,session"} {
				if got, err := signer(t.Context(), mechanism); got != want || err != nil {
					t.Fatalf("signed with %q, %v; want %q", got, err, want)
				}
			}
		})
	}
}

func TestHangingAWSRequestDoesNotBlockLaterAuthentication(t *testing.T) {
	for role := range roles {
		t.Run(role, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			i := startIssuer(t, role)
			i.hangs.Store(true)
			mechanism := iam(t, security.SASL{}, 500*time.Millisecond)
			_, err := signer(ctx, mechanism)
			if !errors.Is(err, ErrUnreachable) {
				t.Fatalf("got %v", err)
			}
			i.hangs.Store(false)
			for err != nil && ctx.Err() == nil {
				_, err = signer(ctx, mechanism)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// A status with the error must not change with each attempt.
func TestAWSAccessDeniedErrorHasTheSameTextOnEveryAttempt(t *testing.T) {
	startIssuer(t, "IRSA")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", fileWith(t, "forged"))
	_, first := signer(t.Context(), iam(t, security.SASL{}, time.Minute))
	_, second := signer(t.Context(), iam(t, security.SASL{}, time.Minute))
	if !errors.Is(first, ErrAuthentication) || !strings.Contains(first.Error(), "AccessDenied") || first.Error() != fmt.Sprint(second) {
		t.Errorf("got %v, then %v", first, second)
	}
}

func TestAWSErrorDoesNotRevealTheOutputOfACredentialProcess(t *testing.T) {
	withoutAWS(t)
	t.Setenv("AWS_CONFIG_FILE", fileWith(t, "[default]\ncredential_process = echo tell-nobody\n"))
	_, err := signer(t.Context(), iam(t, security.SASL{}, time.Minute))
	if !errors.Is(err, ErrAuthentication) || !strings.Contains(err.Error(), "credential_process") || strings.Contains(err.Error(), "tell-nobody") {
		t.Errorf("got %v", err)
	}
}

func TestAWSEnvironmentIsIgnoredWhenAccessKeysAreConfigured(t *testing.T) {
	i := startIssuer(t, "Pod Identity")
	t.Setenv("AWS_PROFILE", "missing") // loading the configuration fails
	if _, err := NewMechanism(security.SASL{Mechanism: security.MechanismAWSMSKIAM}, time.Minute); err == nil {
		t.Error("a profile that does not exist is accepted")
	}
	got, err := signer(t.Context(), iam(t, security.SASL{Username: "TENANT", Password: "tell-nobody"}, time.Minute))
	if got != "TENANT," || err != nil || i.issued.Load() != 0 {
		t.Errorf("signed with %q, %v, and %d keys were issued", got, err, i.issued.Load())
	}
}

// startSTS answers AssumeRole, and refuses the role "forbidden". The access key that it issues describes the request.
func startSTS(t *testing.T) *atomic.Int32 {
	t.Helper()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		_, signature, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		scope := strings.Split(signature, "/") // key, date, region, ...
		if r.FormValue("Action") != "AssumeRole" || len(scope) < 3 || r.FormValue("RoleArn") == "forbidden" {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>")
			return
		}
		key := strings.Join([]string{r.FormValue("RoleArn"), r.FormValue("RoleSessionName"), r.FormValue("ExternalId"), scope[0], r.Header.Get("X-Amz-Security-Token"), scope[2]}, "|")
		fmt.Fprintf(w, "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>tell-nobody</SecretAccessKey>"+
			"<SessionToken>session</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>",
			key, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	}))
	t.Cleanup(server.Close)
	withoutAWS(t)
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	return &requests
}

func TestAWSProfileOrRoleFromAPropertiesFileIsUsed(t *testing.T) {
	for options, want := range map[string]string{
		``:                         "OWN,",
		`awsProfileName="keys"`:    "PROFILE,",
		`awsProfileName="role"`:    "of-profile|s||PROFILE||us-east-1,session",
		`awsProfileName="missing"`: "reading the AWS configuration",
		`awsRoleArn="admin"`:       "admin|aws-msk-iam-auth||OWN||us-east-1,session",
		`awsRoleArn="forbidden"`:   "AWS answered AccessDenied",
		`awsRoleArn="admin" awsRoleSessionName="s" awsRoleExternalId="id" awsStsRegion="eu-west-1"`:         "admin|s|id|OWN||eu-west-1,session",
		`awsRoleArn="admin" awsRoleAccessKeyId="GIVEN" awsRoleSecretAccessKey="it" awsRoleSessionToken="t"`: "admin|aws-msk-iam-auth||GIVEN|t|us-east-1,session",
	} {
		t.Run(options, func(t *testing.T) {
			requests := startSTS(t)
			t.Setenv("AWS_ACCESS_KEY_ID", "OWN")
			t.Setenv("AWS_SECRET_ACCESS_KEY", "tell-nobody")
			t.Setenv("AWS_CONFIG_FILE", fileWith(t, "[profile keys]\naws_access_key_id = PROFILE\naws_secret_access_key = tell-nobody\n"+
				"[profile role]\nrole_arn = of-profile\nrole_session_name = s\nsource_profile = keys\n"))
			file, err := security.ParseFile(fileWith(t, "security.protocol=SASL_SSL\nsasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required "+options+";"))
			if err != nil {
				t.Fatal(err)
			}
			mechanism, err := NewMechanism(*file.Config.SASL, time.Minute)
			var got string
			for i := 0; i < 2 && err == nil; i++ {
				got, err = signer(t.Context(), mechanism)
			}
			if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) || requests.Load() > 1 {
				t.Errorf("signed with %q, %v, after %d requests; want %q", got, err, requests.Load(), want)
			}
		})
	}
}
