// Package security describes how connections to a Kafka cluster are encrypted and
// authenticated, and reads that from the data of a Secret or from a properties file.
package security
