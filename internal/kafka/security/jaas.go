package security

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// jaas is one entry of Kafka's sasl.jaas.config: a login module and its options.
type jaas struct {
	// module is the name of its class, without the package.
	module  string
	options map[string]string
}

// moduleMechanisms are the mechanisms of each login module; the first is the default. For ScramLoginModule
// that is SCRAM-SHA-512, the only SCRAM mechanism of Strimzi's user operator.
var moduleMechanisms = map[string][]string{
	"PlainLoginModule":       {MechanismPlain},
	"ScramLoginModule":       {MechanismScramSHA512, MechanismScramSHA256},
	"OAuthBearerLoginModule": {MechanismOAuthBearer},
	"IAMLoginModule":         {MechanismAWSMSKIAM},
}

// moduleOptions are the options of a login module that a Secret may have. All other options are refused, because they could
// change how the client authenticates, for example by assuming a role, or could name a file in the operator's pod. A * stands
// for any name.
var moduleOptions = map[string][]string{
	"PlainLoginModule": {"username", "password"},
	"ScramLoginModule": {"username", "password"},
	"OAuthBearerLoginModule": {
		KeyOAuthTokenURL, KeyOAuthClientID, KeyOAuthSecret, KeyOAuthScope, KeyOAuthAudience, KeyOAuthExtension + "*",
		"clientId", "clientSecret", "scope", kafkaExtension + "*",
	},
	"IAMLoginModule": {"username", "password", "awsDebugCreds"},
}

var errJAAS = errors.New(`must have the form: class required name="value" ... ;`)

// parseJAAS reads a configuration of one entry (JaasConfig in Kafka's clients):
//
//	class controlFlag (name=value)* ;
//
// Values may be in single or double quotes, with the escapes of Java's StreamTokenizer. There may be comments
// between words. Errors do not quote the text.
func parseJAAS(text string) (jaas, error) {
	tokens, err := jaasTokens(text)
	if err != nil {
		return jaas{}, err
	}
	if len(tokens) < 3 || tokens[0].special || tokens[1].special || tokens[len(tokens)-1] != (jaasToken{";", true}) {
		return jaas{}, errJAAS
	}
	class := tokens[0].text
	out := jaas{module: class[strings.LastIndexByte(class, '.')+1:], options: make(map[string]string)}
	if _, known := moduleMechanisms[out.module]; !known {
		return jaas{}, errors.New("has an unsupported login module; use PlainLoginModule, ScramLoginModule, OAuthBearerLoginModule or IAMLoginModule")
	}
	if err := out.read(tokens[2 : len(tokens)-1]); err != nil {
		return jaas{}, err
	}
	return out, nil
}

// read parses name=value tokens into j.options.
func (j jaas) read(options []jaasToken) error {
	for ; len(options) >= 3; options = options[3:] {
		name, equals, value := options[0], options[1], options[2]
		if name.special || equals != (jaasToken{"=", true}) || value.special {
			return errJAAS
		}
		j.options[name.text] = value.text
	}
	if len(options) > 0 {
		return errJAAS
	}
	return nil
}

// checkOptions refuses the options that a Secret must not have.
func (j jaas) checkOptions() error {
	for name := range j.options {
		if !j.supports(name) {
			return fmt.Errorf("has an option that is not supported for %s; use %s", j.module, strings.Join(moduleOptions[j.module], ", "))
		}
	}
	return nil
}

func (j jaas) supports(option string) bool {
	return slices.ContainsFunc(moduleOptions[j.module], func(supported string) bool {
		prefix, family := strings.CutSuffix(supported, "*")
		return option == supported || family && strings.HasPrefix(option, prefix)
	})
}

// jaasToken is a word, or one of the special characters = and ; outside of quotes.
type jaasToken struct {
	text    string
	special bool
}

func jaasTokens(text string) ([]jaasToken, error) {
	var tokens []jaasToken
	for {
		text = skipJAASComments(text, len(tokens) > 0 && tokens[len(tokens)-1] == jaasToken{"=", true})
		if text == "" {
			return tokens, nil
		}
		switch c := text[0]; c {
		case '=', ';':
			tokens = append(tokens, jaasToken{text[:1], true})
			text = text[1:]
		case '"', '\'':
			word, rest, ok := unquoteJAAS(text[1:], c)
			if !ok {
				return nil, errors.New("has an unclosed quote")
			}
			tokens = append(tokens, jaasToken{word, false})
			text = rest
		default:
			end := strings.IndexFunc(text, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`=;"'`, r) })
			if end < 0 {
				end = len(text)
			}
			tokens = append(tokens, jaasToken{text[:end], false})
			text = text[end:]
		}
	}
}

// skipJAASComments skips white space and comments at the start of the text. For Kafka, every slash outside of quotes begins a
// comment. This parser is more lenient: an unquoted value may contain slashes, and may begin with one (beforeValue is true
// after "=").
func skipJAASComments(text string, beforeValue bool) string {
	for {
		text = strings.TrimLeftFunc(text, func(r rune) bool { return r <= ' ' })
		switch {
		case strings.HasPrefix(text, "/*"):
			_, text, _ = strings.Cut(text[2:], "*/")
		case strings.HasPrefix(text, "/") && !beforeValue:
			text = strings.TrimLeftFunc(text, func(r rune) bool { return r != '\n' && r != '\r' })
		default:
			return text
		}
	}
}

// octalEscape matches the digits of an octal escape sequence, from \0 to \377, after the backslash.
var octalEscape = regexp.MustCompile(`^([0-3][0-7]{2}|[0-7]{1,2})`)

// unescapeJAAS decodes the escape sequence that follows a backslash, and returns the character and the length of the sequence.
func unescapeJAAS(text string) (meant string, length int) {
	if digits := octalEscape.FindString(text[:min(3, len(text))]); digits != "" {
		code, _ := strconv.ParseUint(digits, 8, 8) // cannot fail: the pattern matches only values up to 255
		return string(rune(code)), len(digits)
	}
	if i := strings.IndexByte("abfnrtv", text[0]); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1], 1
	}
	return text[:1], 1
}

// unquoteJAAS reads up to the closing quote.
func unquoteJAAS(text string, quote byte) (word, rest string, ok bool) {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == quote:
			return out.String(), text[i+1:], true
		case text[i] == '\\' && i+1 < len(text):
			meant, length := unescapeJAAS(text[i+1:])
			out.WriteString(meant)
			i += length
		default:
			out.WriteByte(text[i])
		}
	}
	return "", "", false
}
