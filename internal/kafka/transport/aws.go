package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/logging"
	msk "github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// awsLogin returns the mechanism AWS_MSK_IAM. It signs with the configured access keys, or else with the AWS identity of this
// process. If only access keys are configured, they may come from an untrusted tenant. The AWS SDK is not used in that case,
// because it would read files, run programs and send requests on the tenant's behalf.
func awsLogin(s security.SASL, timeout time.Duration) (Mechanism, error) {
	if (s.Username == "") != (s.Password == "") {
		return nil, fmt.Errorf("%s needs both an access key and a secret key, or neither to use an IAM role", s.Mechanism)
	}
	if !s.UsesProcessIdentity() {
		return login{Mechanism: msk.Auth{AccessKey: s.Username, SecretKey: string(s.Password)}.AsManagedStreamingIAMMechanism(), description: s.String()}, nil
	}
	chain, err := awsChain(s, timeout)
	if err != nil {
		return nil, fmt.Errorf("reading the AWS configuration: %w; check the variables that begin with AWS_, and the files that they name", err)
	}
	return login{description: s.String(), Mechanism: msk.ManagedStreamingIAM(func(ctx context.Context) (msk.Auth, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		keys, err := chain.Retrieve(ctx)
		if err != nil {
			return msk.Auth{}, awsFailure(err)
		}
		return msk.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken}, nil
	})}, nil
}

// awsChain returns the SDK's default credential chain, or the profile or role that the SASL settings name. All of them cache
// credentials, and renew them before they expire.
func awsChain(s security.SASL, timeout time.Duration) (aws.CredentialsProvider, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	// All connections share one request for credentials, which outlives their contexts (aws.CredentialsCache). Without a
	// timeout of its own, one request that is never answered would block them all.
	client := awshttp.NewBuildableClient().WithTimeout(timeout)
	loaded, err := config.LoadDefaultConfig(ctx, append(awsChoice(s),
		config.WithHTTPClient(client),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = client }),
		config.WithLogger(logging.Nop{}),
	)...)
	if err != nil || s.AWS == nil || s.AWS.RoleARN == "" {
		return loaded.Credentials, err
	}
	role := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(loaded), s.AWS.RoleARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = s.AWS.SessionName
		if s.AWS.ExternalID != "" {
			o.ExternalID = aws.String(string(s.AWS.ExternalID))
		}
	})
	return aws.NewCredentialsCache(role, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute }), nil
}

// awsChoice returns the SDK's options for a profile or a role. The SDK ignores the options whose value is empty.
func awsChoice(s security.SASL) []func(*config.LoadOptions) error {
	if s.AWS == nil {
		return nil
	}
	options := []func(*config.LoadOptions) error{
		config.WithSharedConfigProfile(s.AWS.Profile),
		config.WithRegion(s.AWS.STSRegion),
		config.WithDefaultRegion("us-east-1"), // the region of the global STS endpoint, which AWS's Java library uses
	}
	if s.Username != "" {
		keys := credentials.NewStaticCredentialsProvider(s.Username, string(s.Password), string(s.AWS.SessionToken))
		options = append(options, config.WithCredentialsProvider(keys))
	}
	return options
}

// awsFailure classifies an error from the AWS credential chain. Its text goes into the status of topics, so it has no secrets,
// and nothing that differs with each attempt, such as the ID of a request.
func awsFailure(err error) error {
	const (
		doing  = "getting AWS credentials"
		advice = "give Sluice an IAM role, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	)
	if errors.Is(err, context.Canceled) {
		return ErrClosed
	}
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok { // not wrapped: it quotes output that may be secret
		return errors.New(doing + ": the credential_process of the profile failed: run it yourself to see why")
	}
	if refused, ok := errors.AsType[smithy.APIError](err); ok {
		if retry.NewStandard().IsErrorRetryable(err) {
			return fmt.Errorf("%w: %s: AWS answered %s; it may answer later", ErrUnreachable, doing, refused.ErrorCode())
		}
		return fmt.Errorf("%s: AWS answered %s: check that the role exists, and that its trust policy allows Sluice's service account or user", doing, refused.ErrorCode())
	}
	if errors.Is(err, context.DeadlineExceeded) || IsNetworkError(err) {
		return fmt.Errorf("%w: %s: no answer from STS, the Pod Identity agent or the instance metadata service: allow that connection, %s", ErrUnreachable, doing, advice)
	}
	if answered, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		err = answered.Err
	}
	return fmt.Errorf("%s: %w; %s", doing, err, advice)
}
