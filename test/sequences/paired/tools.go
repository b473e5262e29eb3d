package paired

import (
	"cmp"
	"slices"
)

// kubectl acts on the manifests in the order of the file, and continues after a refusal. It applies with --prune, so that a
// resource that the user takes back disappears from the runs that have accepted it.
func (w *world) kubectl(c command) {
	if c.Action == DeleteFile {
		w.deleteAll(c.manifests, withItsFile)
		return
	}
	for _, m := range c.manifests {
		w.apply(m)
	}
	obsolete := w.applied[c.File].notIn(c.manifests)
	w.deleteAll(obsolete, onItsOwn)
	w.applied[c.File] = slices.Concat(c.manifests, obsolete.where(func(m Manifest) bool { return w.get(m.Resource) != nil }))
}

// helm installs, upgrades or uninstalls a release. Helm sorts the kinds that it does not know by name, also to uninstall them.
func (w *world) helm(c command) {
	previous, wanted := w.applied[c.File], slices.Clone(c.manifests)
	slices.SortStableFunc(wanted, func(a, b Manifest) int { return cmp.Compare(a.Kind, b.Kind) })
	if c.Action == DeleteFile {
		w.deleteAll(wanted, withItsFile)
		delete(w.applied, c.File)
		return
	}
	created, succeeded := w.upgrade(previous, wanted, onItsOwn)
	if c.OnFailure == ManualRollback {
		w.pause(c.Pause) // also after a success, so that records have the same age in every run
	}
	switch {
	case succeeded:
		w.applied[c.File] = wanted
	case c.OnFailure == CleanUp:
		w.deleteAll(created, byRollback)
	case c.OnFailure != "":
		w.upgrade(wanted, previous, byRollback)
	}
}

// upgrade leads from one revision of a release to another. It stops at a refused creation, and continues after a refused
// update. Only if nothing was refused does it delete the obsolete resources, and it ignores a refusal of those deletions.
func (w *world) upgrade(from, to manifests, why deletionReason) (created manifests, succeeded bool) {
	succeeded = true
	for _, m := range to {
		isNew := w.get(m.Resource) == nil
		switch accepted := w.apply(m); {
		case isNew && accepted:
			created = append(created, m)
		case isNew:
			return created, false
		case !accepted:
			succeeded = false
		}
	}
	if succeeded {
		w.deleteAll(from.notIn(to), why)
	}
	return created, succeeded
}

func (w *world) deleteAll(all manifests, why deletionReason) {
	for _, m := range all {
		w.delete(m.Resource, why)
	}
}
