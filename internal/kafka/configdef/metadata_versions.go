package configdef

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// LatestMetadataVersion is the newest metadata version of the release, which a
// new cluster gets.
func (r Release) LatestMetadataVersion() string {
	return r.MetadataVersions[len(r.MetadataVersions)-1]
}

// MetadataVersionForm reports whether a string has the form of a metadata version:
// "4.3-IV0", or "4.3" for the newest of that minor version.
func MetadataVersionForm(text string) bool {
	return metadataVersion.MatchString(text)
}

var metadataVersion = regexp.MustCompile(`^(\d{1,4}\.\d{1,4})(?:-IV(\d{1,4}))?$`)

// CompareMetadataVersions compares two valid metadata versions. A version without the -IV suffix comes after all others of its
// minor version.
func CompareMetadataVersions(a, b string) int {
	x, y := splitMetadata(a), splitMetadata(b)
	return slices.Compare(x[:], y[:])
}

// splitMetadata returns the major, minor and IV numbers of a metadata version. A missing IV number is higher than all others.
func splitMetadata(text string) [3]int {
	m := metadataVersion.FindStringSubmatch(text)
	if m == nil {
		return [3]int{}
	}
	major, minor, _ := strings.Cut(m[1], ".")
	const newest = 1 << 30
	return [3]int{number(major), number(minor), number(cmp.Or(m[2], strconv.Itoa(newest)))}
}

func number(digits string) int {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return 0 // the regular expression only matches digits
	}
	return n
}

// RunsAt reports whether the release supports a metadata version. A version without the -IV suffix stands for the newest of its
// minor version, as in Kafka's MetadataVersion.fromVersionString.
func (r Release) RunsAt(version string) bool {
	return slices.ContainsFunc(r.MetadataVersions, func(v string) bool {
		minor, _, _ := strings.Cut(v, "-")
		return v == version || minor == version
	})
}

// MetadataLevel returns the feature level of a metadata version, as in Kafka's requests: 30 for "4.3-IV0". A version without
// the -IV suffix stands for the newest of its minor version.
func MetadataLevel(version string) (int16, bool) {
	releases := load().releases
	newest := releases[len(releases)-1]
	for i, v := range slices.Backward(newest.MetadataVersions) {
		if minor, _, _ := strings.Cut(v, "-"); v == version || minor == version {
			return newest.OldestLevel + int16(i), true
		}
	}
	return 0, false
}

// MetadataVersionAt returns the metadata version of a feature level.
func MetadataVersionAt(level int16) (string, bool) {
	releases := load().releases
	newest := releases[len(releases)-1]
	i := int(level) - int(newest.OldestLevel)
	if i < 0 || i >= len(newest.MetadataVersions) {
		return "", false
	}
	return newest.MetadataVersions[i], true
}
