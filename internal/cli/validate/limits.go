package validate

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
)

// Limits of a file. Memory grows with its size and with the number of its documents.
const (
	// maxFile is enough for 200,000 topics as kubectl exports them in JSON, which is the longest form.
	maxFile      = 400 << 20
	maxDocuments = 500_000
	// maxDocument is for one object, or a list that cannot be cut into its items. The parser needs
	// many times as much.
	maxDocument = 32 << 20
	// maxValues is for the same, because the parser needs hundreds of bytes for a value that is written in two.
	maxValues = 2_000_000
	// maxForeign is the size up to which text that is not for Strimzi is parsed to count its kinds.
	maxForeign = 4 << 20
	// sample is how much is read of a file above maxFile, to find out whether it is for Strimzi.
	sample = 1 << 20
)

const ruleSize = "manifest-too-large"

// load returns the content of a file or, if it is above the limit, only the beginning.
func (f File) load(limit int64) (data []byte, whole bool, err error) {
	r, err := f.Open()
	if err != nil {
		return nil, false, Unreadable(f.Name, err)
	}
	defer func() { _ = r.Close() }()
	switch size := sizeOf(r); {
	case size > limit:
		data, err = io.ReadAll(io.LimitReader(r, sample))
	case size > 0:
		buffer := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
		_, err = buffer.ReadFrom(io.LimitReader(r, limit))
		data, whole = buffer.Bytes(), true
	default:
		data, whole, err = readStream(r, limit)
	}
	if err != nil {
		return nil, false, Unreadable(f.Name, err)
	}
	return data, whole, nil
}

// sizeOf returns 0 if the size is unknown.
func sizeOf(r io.Reader) int64 {
	if file, ok := r.(interface{ Stat() (fs.FileInfo, error) }); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Size()
		}
	}
	return 0
}

// readStream reads in pieces, so that a stream above the limit is never copied.
func readStream(r io.Reader, limit int64) (data []byte, whole bool, err error) {
	var pieces [][]byte
	for size := int64(0); size <= limit; {
		piece, err := io.ReadAll(io.LimitReader(r, sample))
		if err != nil {
			return nil, false, err
		}
		pieces, size = append(pieces, piece), size+int64(len(piece))
		if len(piece) < sample && size <= limit {
			return bytes.Join(pieces, nil), true, nil
		}
	}
	return pieces[0], false, nil
}

// aboveDocumentLimit says which limit keeps a document from being parsed, or nothing.
func aboveDocumentLimit(text []byte) string {
	if len(text) > maxDocument {
		return fmt.Sprintf("the document is larger than the limit of %d MiB", maxDocument>>20)
	}
	if len(text) <= maxValues {
		return ""
	}
	// One of these stands before each field and item.
	values := 0
	for _, mark := range []string{"\n", ",", "[", "{", "- "} {
		values += bytes.Count(text, []byte(mark))
	}
	if values > maxValues {
		return fmt.Sprintf("the document has more than the limit of %d lines and values", maxValues)
	}
	return ""
}

func tooManyObjects(file File, text []byte) Message {
	return tooLarge(file, 0, text, fmt.Sprintf("the file has more than the limit of %d objects", maxDocuments))
}

// noteOldTooLarge names the old files and documents that are above a limit. Their other faults are of no interest,
// but this one hides every change.
func noteOldTooLarge(olds []content) []Message {
	var notes []Message
	for _, c := range olds {
		for _, m := range c.messages {
			if m.Rule == ruleSize && m.Severity == Error {
				notes = append(notes, Message{Severity: Note, Text: fmt.Sprintf(
					"the old objects in %s are above a limit and were not read, so their updates were checked as new objects: split the file", m.place())})
			}
		}
	}
	return notes
}

// tooLarge says that a file, or its document at a line, is above a limit. It is an error only
// if the text is for Strimzi.
func tooLarge(file File, line int, text []byte, problem string) Message {
	if forStrimzi(text) {
		return fileMessage(file, line, Error, ruleSize, "not checked: "+problem+": split it")
	}
	return fileMessage(file, line, Warning, ruleSize, "not checked: "+problem+": split it, or skip it with --exclude")
}
