package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// HiddenTopics returns those of the named topics that are hidden, sorted. A topic is hidden if the Kafka user lacks the
// DESCRIBE permission on it. Kafka silently leaves such topics out of the list of all topics. But if a request names a hidden
// topic, Kafka returns an authorization error, whether the topic exists or not (KafkaApis.handleTopicMetadataRequest).
//
// HiddenTopics makes one Metadata request, which creates no topics. If names is empty, nothing is sent.
func (c *Client) HiddenTopics(ctx context.Context, names []string) ([]string, error) {
	topics, err := c.DescribeTopics(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("find out which topics are hidden: %w", err)
	}
	var hidden []string
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		switch err := topics[name].Err; {
		case errors.Is(err, ErrAuthorization):
			hidden = append(hidden, name)
		case err != nil && !errors.Is(err, ErrUnknownTopic):
			return nil, fmt.Errorf("find out which topics are hidden: %w", err)
		}
	}
	return hidden, nil
}

// HiddenPattern returns an empty string if the user may describe every topic that could exist. Otherwise, it returns a
// pattern of topics that would be hidden: a name such as "payments", a prefix such as "pay*", or "*" for all topics that no
// ACL names. After an error, the pattern is empty although topics may be hidden.
//
// Kafka's StandardAuthorizer makes the same decision for all names that match the same ACLs, so it is enough to try to
// describe one topic name per ACL pattern. Such a probe also accounts for super users and allow.everyone.if.no.acl.found,
// which the ACLs do not show.
func (c *Client) HiddenPattern(ctx context.Context) (string, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	literals, prefixes, err := c.topicPatternsInACLs(ctx)
	if err != nil {
		return "", err
	}
	patternByProbeName := pickProbeNames(literals, prefixes)
	hidden, err := c.HiddenTopics(ctx, slices.Sorted(maps.Keys(patternByProbeName)))
	if err != nil || len(hidden) == 0 {
		return "", err
	}
	for i, name := range hidden {
		hidden[i] = patternByProbeName[name]
	}
	// Return the broadest pattern. "*" sorts before every character of a topic name, so a pattern sorts before the narrower
	// patterns that it covers.
	return slices.Min(hidden), nil
}

// Kafka's rules for topic names (org.apache.kafka.common.internals.Topic).
const (
	nameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
	maxNameLength  = 249
)

var topicNameRegexp = regexp.MustCompile(fmt.Sprintf(`^[a-zA-Z0-9._-]{1,%d}$`, maxNameLength))

// topicPatternsInACLs returns the topic names and the prefixes that appear in the ACLs of any user. It omits those that no valid
// topic name can match. A cluster without an authorizer has no ACLs, so both lists are empty.
func (c *Client) topicPatternsInACLs(ctx context.Context) (literals, prefixes []string, err error) {
	const subject = "the ACLs of topics"
	op := operation{verb: "list", requiredACL: "DESCRIBE on the cluster"}
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeTopic, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	resp, err := req.RequestWith(ctx, c.anyBrokerSender())
	if err != nil {
		return nil, nil, fmt.Errorf("%s %s: %w", op.verb, subject, err)
	}
	if resp.ErrorCode == kerr.SecurityDisabled.Code {
		return nil, nil, nil
	}
	if err := op.errorOf(subject, status{code: resp.ErrorCode, message: resp.ErrorMessage}); err != nil {
		return nil, nil, err
	}
	for i := range resp.Resources {
		switch r := &resp.Resources[i]; {
		case !topicNameRegexp.MatchString(r.ResourceName):
		case r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed:
			prefixes = append(prefixes, r.ResourceName)
		case r.ResourceName != "." && r.ResourceName != "..":
			literals = append(literals, r.ResourceName)
		}
	}
	return literals, prefixes, nil
}

// pickProbeNames picks one topic name for each ACL pattern, and one for "*". Each name matches its pattern but no narrower
// pattern. The result maps each name to its pattern. For the literal "payments" and the prefix "pay", it maps "payments" to
// itself, "paya-sluice-probe" to "pay*", and "a-sluice-probe" to "*".
func pickProbeNames(literals, prefixes []string) map[string]string {
	all := slices.Concat(literals, prefixes)
	slices.Sort(all)
	out := make(map[string]string, len(all)+1)
	for _, prefix := range append([]string{""}, prefixes...) {
		name := prefix + unusedCharacterAfter(prefix, all) + "-sluice-probe"
		out[name[:min(len(name), maxNameLength)]] = prefix + "*"
	}
	for _, name := range literals {
		out[name] = name
	}
	return out
}

// unusedCharacterAfter returns a character that does not follow the prefix in any of the sorted names.
func unusedCharacterAfter(prefix string, sorted []string) string {
	for _, next := range nameCharacters {
		longer := prefix + string(next)
		if i, _ := slices.BinarySearch(sorted, longer); i == len(sorted) || !strings.HasPrefix(sorted[i], longer) {
			return string(next)
		}
	}
	// Every character follows the prefix in some name, which can happen if the ACLs have many literal names. A literal
	// matches only the exact name, so a probe name with "--" after the prefix is very unlikely to match one.
	return "--"
}
