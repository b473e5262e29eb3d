// Package validate checks manifests in files with the same rules that the admission webhooks apply to requests. It reads the
// files into a set of objects, looks up the related objects that the rules need in that set, and reports each finding with the
// line of the field concerned.
package validate
