package fake

import (
	"regexp"
	"strings"
)

// validName matches the topic names that Kafka allows (validate in org.apache.kafka.common.internals.Topic). Kafka also refuses
// "." and "..", which isValidName checks.
var validName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func isValidName(name string) bool { return validName.MatchString(name) && name != "." && name != ".." }

// missingTopicError returns Kafka's error for a topic that does not exist.
func missingTopicError(name string) error {
	if !isValidName(name) {
		return ErrInvalidTopic
	}
	return ErrUnknownTopic
}

// validateNewName returns the error with which Kafka would refuse a new topic of this name, or nil.
func (a *Admin) validateNewName(name string) error {
	if _, exists := a.topics[name]; exists {
		return ErrTopicExists
	}
	if !isValidName(name) || a.collidesWithExistingTopic(name) {
		return ErrInvalidTopic
	}
	return nil
}

// collidesWithExistingTopic reports whether the name differs from an existing topic's name only in periods and underscores.
// Kafka refuses such a name, because metric names replace periods with underscores (hasCollision in Kafka's Topic class).
func (a *Admin) collidesWithExistingTopic(name string) bool {
	if !strings.ContainsAny(name, "._") {
		return false
	}
	metricName := strings.ReplaceAll(name, ".", "_")
	for other := range a.topics {
		if strings.ReplaceAll(other, ".", "_") == metricName {
			return true
		}
	}
	return false
}
