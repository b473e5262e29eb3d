package paired

import "slices"

// command is a step, with the manifests that the user's file has at that time.
type command struct {
	Step
	manifests manifests
}

// user turns the steps of a story into commands, and reacts to the refusals in the guarded run. The other runs repeat the
// same commands, so the runs differ only in what the guards do.
type user struct {
	// run carries out a command, and returns the resources for which a request was refused.
	run   func(command) []Resource
	files manifests
	// deleted are the files that the user has tried to delete, and has not applied since.
	deleted []File
}

// follow carries out the steps, and finally brings the cluster back so that its records can be counted.
func (u *user) follow(steps []Step) {
	for i, step := range steps {
		switch step.Action {
		case Apply:
			u.restoreDeletedFiles()
			u.apply(step, i < len(steps)-1)
		case DeleteFile:
			u.deleted = append(u.deleted, step.File)
			u.do(step)
		case DeleteTopic:
			if len(u.do(step)) == 0 {
				u.files = u.files.without(topicIn(step.File, step.Topic))
			}
		default:
			u.do(step)
		}
	}
	u.restoreDeletedFiles()
}

func (u *user) do(step Step) []Resource { return u.run(command{step, u.files.in(step.File)}) }

// restoreDeletedFiles applies the deleted files as they were, as a user does who notices the accident.
func (u *user) restoreDeletedFiles() {
	for _, file := range []File{ClusterFile, TeamFile} {
		if slices.Contains(u.deleted, file) {
			u.do(Step{Action: Apply, File: file})
		}
	}
	u.deleted = nil
}

// apply edits a file and applies it. A user who goes on to another step first takes back the edits that were refused, and
// applies the rest. Otherwise later steps would assume a state that only the unguarded runs have.
func (u *user) apply(step Step, goesOn bool) {
	before := u.files
	u.files = before.edited(step.Edits)
	for refused := u.do(step); goesOn && len(refused) > 0; {
		attempted := u.files
		for _, r := range refused {
			if m, existed := before.find(r); existed {
				u.files = u.files.with(m)
			} else {
				u.files = u.files.without(r)
			}
		}
		goesOn = !slices.Equal(u.files, attempted)
		refused = u.do(Step{Action: Apply, File: step.File, Circumstances: Circumstances{Slow: step.Slow, Defaults: step.Defaults}})
	}
}
