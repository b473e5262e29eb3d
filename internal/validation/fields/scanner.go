package fields

import "strings"

// AllKnown reports whether an object in JSON has only fields that exist. It runs for every request, and so
// reads the object once and allocates nothing. It is wrong about names with escapes, such as "\u0061":
// only Check reports which fields do not exist.
func AllKnown(kind string, object []byte) bool {
	s := scanner{json: object}
	return s.value(load().kinds[kind])
}

// scanner reads valid JSON. Colons and commas say nothing that the other tokens do not say.
type scanner struct {
	json []byte
	at   int
}

// value reads a value, and reports whether all fields in it are known. If known is nil, it can have any.
func (s *scanner) value(known object) bool {
	begin := s.next()
	if known == nil || begin != '{' && begin != '[' {
		s.skip()
		return true
	}
	s.at++
	for {
		switch s.next() {
		case '}', ']', 0:
			s.at++
			return true
		}
		inside := known
		if begin == '[' && s.next() == '[' {
			inside = nil // Check ignores lists in a list, too
		}
		if begin == '{' {
			f, ok := known[string(s.text())]
			if !ok || !f.in(v1) {
				return false
			}
			inside = f.value
		}
		if !s.value(inside) {
			return false
		}
	}
}

// skip reads a value.
func (s *scanner) skip() {
	for depth := 0; ; {
		switch s.next() {
		case 0:
			return
		case '"':
			s.text()
		case '{', '[':
			s.at++
			depth++
		case '}', ']':
			s.at++
			depth--
		default: // a number, true, false or null
			for s.at++; s.at < len(s.json) && strings.IndexByte(" \t\r\n,:}]", s.json[s.at]) < 0; s.at++ {
			}
		}
		if depth <= 0 {
			return
		}
	}
}

// next returns the first byte of the next token, or 0 at the end.
func (s *scanner) next() byte {
	for i := s.at; i < len(s.json); i++ {
		if c := s.json[i]; c > ' ' && c != ',' && c != ':' {
			s.at = i
			return c
		}
	}
	s.at = len(s.json)
	return 0
}

// text reads a string and returns it as it is written.
func (s *scanner) text() []byte {
	begin := s.at + 1
	for i := begin; i < len(s.json); i++ {
		switch s.json[i] {
		case '\\':
			i++
		case '"':
			s.at = i + 1
			return s.json[begin:i]
		}
	}
	s.at = len(s.json)
	return nil
}
