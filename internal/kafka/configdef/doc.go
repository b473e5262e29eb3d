// Package configdef has the options of Kafka's brokers and topics: names, types, valid values and how
// a change takes effect, for each version of Kafka that Sluice supports. The table is generated from
// Kafka's own classes (see generate), and values are parsed as Kafka does.
package configdef
