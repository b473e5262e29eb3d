// Package rulesdoc describes the admission rules, as pages of the manual and as text for sluice explain. It gets the messages
// by running each rule on its example. Its tests also check that handwritten pages, such as the lists of annotations and
// flags, match the code.
package rulesdoc
