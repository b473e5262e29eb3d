// Package configdef defines Kafka's broker and topic configs: names, types, valid values and how a change takes effect, for
// each version of Kafka that Sluice supports. It parses values as Kafka does.
//
// The definitions are stored in the embedded file options.json. `make generate-options` writes that file from Kafka's own
// Java classes, with the code in the subpackage generate.
package configdef
