// Package rulesdoc describes the admission rules, as pages of the manual and as text for sluice explain. It gets the
// messages by running each rule on its example. Its tests also compare the lists on other pages with the code.
package rulesdoc
