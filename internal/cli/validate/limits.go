package validate

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
)

// Limits for one file. Memory usage grows with the size of a file and with the number of its documents.
const (
	// maxFileSize is enough for 200,000 topics in the JSON that kubectl exports, which is the most verbose format.
	maxFileSize  = 400 << 20
	maxDocuments = 500_000
	// maxDocumentSize limits the size of one object, or of a list that cannot be split into its items. The parser needs many times
	// that size in memory.
	maxDocumentSize = 32 << 20
	// maxValues limits the number of values in one document, because the parser needs hundreds of bytes for a value that takes
	// two bytes of text.
	maxValues = 2_000_000
	// maxNonStrimziTextSize is the size up to which text without Strimzi resources is still parsed, so that the summary can count
	// the skipped documents by kind. Larger text of that sort is skipped unparsed.
	maxNonStrimziTextSize = 4 << 20
	// fileHeadSize is the number of bytes that are read from a file larger than maxFileSize, to find out whether it is meant for
	// Strimzi.
	fileHeadSize = 1 << 20
)

const ruleTooLarge = "manifest-too-large"

// load returns the content of a file. If the file is larger than limit, load returns only its beginning, and isWhole is false.
func (f File) load(limit int64) (data []byte, isWhole bool, err error) {
	r, err := f.Open()
	if err != nil {
		return nil, false, Unreadable(f.Name, err)
	}
	defer func() { _ = r.Close() }()
	switch size := sizeOf(r); {
	case size > limit:
		data, err = io.ReadAll(io.LimitReader(r, fileHeadSize))
	case size > 0:
		buffer := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
		_, err = buffer.ReadFrom(io.LimitReader(r, limit))
		data, isWhole = buffer.Bytes(), true
	default:
		data, isWhole, err = readStream(r, limit)
	}
	if err != nil {
		return nil, false, Unreadable(f.Name, err)
	}
	return data, isWhole, nil
}

// sizeOf returns the size of a regular file, or 0 if the size is unknown.
func sizeOf(r io.Reader) int64 {
	if file, ok := r.(interface{ Stat() (fs.FileInfo, error) }); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Size()
		}
	}
	return 0
}

// readStream reads input of unknown size, such as a pipe. It collects pieces and joins them only at the end, so that no memory is
// spent on copying input that turns out to exceed the limit. In that case it returns only the first piece.
func readStream(r io.Reader, limit int64) (data []byte, isWhole bool, err error) {
	var pieces [][]byte
	for size := int64(0); size <= limit; {
		piece, err := io.ReadAll(io.LimitReader(r, fileHeadSize))
		if err != nil {
			return nil, false, err
		}
		pieces, size = append(pieces, piece), size+int64(len(piece))
		if len(piece) < fileHeadSize && size <= limit {
			return bytes.Join(pieces, nil), true, nil
		}
	}
	return pieces[0], false, nil
}

// describeExceededLimit describes the limit that a document exceeds, or returns an empty string if the document may be parsed.
func describeExceededLimit(text []byte) string {
	if len(text) > maxDocumentSize {
		return fmt.Sprintf("the document is larger than the limit of %d MiB", maxDocumentSize>>20)
	}
	if len(text) <= maxValues {
		return ""
	}
	// Estimate the number of values without parsing: one of these separators precedes every field and list item.
	values := 0
	for _, separator := range []string{"\n", ",", "[", "{", "- "} {
		values += bytes.Count(text, []byte(separator))
	}
	if values > maxValues {
		return fmt.Sprintf("the document has more than the limit of %d lines and values", maxValues)
	}
	return ""
}

func tooManyObjectsMessage(file File, text []byte) Message {
	return tooLargeMessage(file, 0, text, fmt.Sprintf("the file has more than the limit of %d objects", maxDocuments))
}

// noteOversizedOldFiles returns a note for each file or document from --old that exceeds a limit. The objects in such a file look
// new, so harmful changes to them would go unnoticed. Other problems in old files are not reported.
func noteOversizedOldFiles(olds []fileContent) []Message {
	var notes []Message
	for _, c := range olds {
		for _, m := range c.messages {
			if m.Rule == ruleTooLarge && m.Severity == Error {
				notes = append(notes, Message{Severity: Note, Text: fmt.Sprintf(
					"the old objects in %s exceed the limit on size or object count and were not read, so the manifests that update them were checked as new objects: split the file", m.location())})
			}
		}
	}
	return notes
}

// tooLargeMessage returns the message for a file, or a document at the given line, that exceeds a limit. The message is an error
// if the text is meant for Strimzi, and a warning otherwise.
func tooLargeMessage(file File, line int, text []byte, problem string) Message {
	if looksLikeStrimzi(text) {
		return fileMessage(file, line, Error, ruleTooLarge, "not checked: "+problem+": split it")
	}
	return fileMessage(file, line, Warning, ruleTooLarge, "not checked: "+problem+": split it, or skip it with --exclude")
}
