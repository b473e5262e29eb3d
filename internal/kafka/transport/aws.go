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

// newAWSMechanism returns the SASL mechanism AWS_MSK_IAM. It signs with the configured access keys, or else with the AWS
// identity of this process.
//
// Settings that have nothing but access keys may come from the Secret of an untrusted user. The AWS SDK is not used for such
// settings, because it would read files, run programs and send requests on that user's behalf.
func newAWSMechanism(s security.SASL, timeout time.Duration) (Mechanism, error) {
	if (s.Username == "") != (s.Password == "") {
		return nil, fmt.Errorf("%s needs both an access key and a secret key, or neither to use an IAM role", s.Mechanism)
	}
	if !s.UsesProcessIdentity() {
		return errorWrappingMechanism{Mechanism: msk.Auth{AccessKey: s.Username, SecretKey: string(s.Password)}.AsManagedStreamingIAMMechanism(),
			description: s.String()}, nil
	}
	chain, err := newAWSCredentialsProvider(s, timeout)
	if err != nil {
		return nil, fmt.Errorf("reading the AWS configuration: %w; check the variables that begin with AWS_, and the files that they name", err)
	}
	return errorWrappingMechanism{description: s.String(), Mechanism: msk.ManagedStreamingIAM(func(ctx context.Context) (msk.Auth, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		keys, err := chain.Retrieve(ctx)
		if err != nil {
			return msk.Auth{}, classifyAWSError(err)
		}
		return msk.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken}, nil
	})}, nil
}

// newAWSCredentialsProvider returns the SDK's default credential chain, or the profile or role that the SASL settings name. All
// of them cache credentials, and renew them before they expire.
func newAWSCredentialsProvider(s security.SASL, timeout time.Duration) (aws.CredentialsProvider, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	// All connections share one request for credentials, which keeps running after their contexts end (aws.CredentialsCache).
	// The HTTP client therefore needs its own timeout, or a request that is never answered would block every connection.
	client := awshttp.NewBuildableClient().WithTimeout(timeout)
	awsConfig, err := config.LoadDefaultConfig(ctx, append(awsProfileOrRoleOptions(s),
		config.WithHTTPClient(client),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = client }),
		config.WithLogger(logging.Nop{}),
	)...)
	if err != nil || s.AWS == nil || s.AWS.RoleARN == "" {
		return awsConfig.Credentials, err
	}
	role := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(awsConfig), s.AWS.RoleARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = s.AWS.SessionName
		if s.AWS.ExternalID != "" {
			o.ExternalID = aws.String(string(s.AWS.ExternalID))
		}
	})
	return aws.NewCredentialsCache(role, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute }), nil
}

// awsProfileOrRoleOptions returns the SDK's options for a profile or a role. The SDK ignores the options whose value is empty.
func awsProfileOrRoleOptions(s security.SASL) []func(*config.LoadOptions) error {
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

// classifyAWSError classifies an error from the AWS credential chain. The message ends up in the status of KafkaTopics. It
// therefore has no secrets, and nothing that differs with each attempt, such as the ID of a request.
func classifyAWSError(err error) error {
	const (
		operation = "getting AWS credentials"
		advice    = "give Sluice an IAM role, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	)
	if errors.Is(err, context.Canceled) {
		return ErrClosed
	}
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok {
		// Leave the SDK's error out of the message, because it quotes the output of the process, which may be secret.
		return errors.New(operation + ": the credential_process of the profile failed: run it yourself to see why")
	}
	if apiErr, ok := errors.AsType[smithy.APIError](err); ok {
		if retry.NewStandard().IsErrorRetryable(err) {
			return fmt.Errorf("%w: %s: AWS answered %s; it may answer later", ErrUnreachable, operation, apiErr.ErrorCode())
		}
		return fmt.Errorf("%s: AWS answered %s: check that the role exists, and that its trust policy allows Sluice's service account or user", operation, apiErr.ErrorCode())
	}
	if errors.Is(err, context.DeadlineExceeded) || IsNetworkError(err) {
		return fmt.Errorf("%w: %s: no answer from STS, the Pod Identity agent or the instance metadata service: allow that connection, %s", ErrUnreachable, operation, advice)
	}
	if responseErr, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		err = responseErr.Err
	}
	return fmt.Errorf("%s: %w; %s", operation, err, advice)
}
