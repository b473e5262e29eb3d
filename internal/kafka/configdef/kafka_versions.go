package configdef

import (
	"slices"
	"strings"
)

// position returns the index, among the known releases, of the release with the same minor version as the given Kafka version.
// It returns -1 if the version is not supported.
func position(version string) int {
	minor, _, ok := splitVersion(version)
	if !ok {
		return -1
	}
	return slices.Index(load().minors, minor)
}

// splitVersion splits a version such as "4.3.1" into its minor version ("4.3") and its patch number. It avoids a regular
// expression for speed, because it is called many times for each resource that is validated.
func splitVersion(version string) (minor string, patch int, ok bool) {
	dot := strings.LastIndexByte(version, '.')
	if dot < 0 {
		return "", 0, false
	}
	patch, ok = digits(version[dot+1:])
	return version[:dot], patch, ok
}

// digits parses a number in a version.
func digits(text string) (int, bool) {
	if text == "" || len(text) > 6 {
		return 0, false
	}
	n := 0
	for _, c := range []byte(text) {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	return n, true
}

// ReleaseOf returns the known release with the same minor version, and therefore the same configs. A later patch release may
// still add a config, so exact reports whether the version is no newer than the known release.
func ReleaseOf(version string) (r Release, exact, ok bool) {
	i := position(version)
	if i < 0 {
		return Release{}, false, false
	}
	r = load().releases[i]
	_, patch, _ := splitVersion(version)
	_, newest, _ := splitVersion(r.Kafka)
	return r, patch <= newest, true
}

// Versions returns the supported versions of Kafka, in ascending order: the newest patch of each minor
// version.
func Versions() []string {
	releases := load().releases
	list := make([]string, len(releases))
	for i, r := range releases {
		list[i] = r.Kafka
	}
	return list
}

// Latest is the newest supported version of Kafka.
func Latest() string {
	releases := load().releases
	return releases[len(releases)-1].Kafka
}
