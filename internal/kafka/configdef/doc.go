// Package configdef defines Kafka's broker and topic configs: names, types, valid values and how a change takes effect, for
// each version of Kafka that Sluice supports. The table is generated from Kafka's own classes (see generate), and values are
// parsed as Kafka does.
package configdef
