package dev.sluice.test;

import java.util.Map;

import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.AlterConfigPolicy;

/** Allows one value of max.message.bytes, and refuses its removal, which has the value null. */
public class FixedMessageSize implements AlterConfigPolicy {
    @Override
    public void configure(Map<String, ?> configs) {
    }

    @Override
    public void validate(RequestMetadata metadata) {
        if (!"2000000".equals(metadata.configs().getOrDefault("max.message.bytes", "2000000"))) {
            throw new PolicyViolationException("the size of messages is fixed");
        }
    }

    @Override
    public void close() {
    }
}
