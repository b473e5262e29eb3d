package security

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"

	"github.com/sluice-kafka/sluice/internal/words"
)

// keyProviders lists the config providers, which keep secrets out of the file (KIP-421).
const keyProviders = "config.providers"

// maxVariables limits the variables in one value, because each variable can expand to a whole file.
const maxVariables = 16

// variable is ${provider:name} or ${provider:path:name}.
var variable = regexp.MustCompile(`\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}`)

// substitute expands the variables of the config providers that the file lists. Other variables stay literal text.
func (f *clientFile) substitute(key, value string) string {
	if !strings.Contains(value, "${") {
		return value
	}
	providers, replaced := splitList(f.values[keyProviders]), 0
	return variable.ReplaceAllStringFunc(value, func(text string) string {
		parts := variable.FindStringSubmatch(text)
		if f.wrong[key] != "" || !slices.Contains(providers, parts[1]) {
			return text
		}
		if replaced++; replaced > maxVariables {
			f.fault(key, "has more than %d variables", maxVariables)
		}
		found, err := f.provide(keyProviders+"."+parts[1], parts[2], parts[3])
		if err != nil {
			f.fault(key, "has the variable %s, but %s", words.Quote(text), err)
		}
		return found
	})
}

// provide resolves a variable as Kafka's config provider would. The provider is configured by the keys that begin with prefix.
func (f *clientFile) provide(prefix, path, name string) (string, error) {
	const ofKafka = "org.apache.kafka.common.config.provider."
	allowedPaths := f.values[prefix+".param.allowed.paths"]
	switch trimLikeJava(f.values[prefix+".class"]) {
	case ofKafka + "EnvVarConfigProvider":
		return fromEnvironment(name, trimLikeJava(f.values[prefix+".param.allowlist.pattern"]))
	case ofKafka + "DirectoryConfigProvider":
		return readAllowed(filepath.Join(path, name), allowedPaths)
	case ofKafka + "FileConfigProvider":
		return fromProperties(path, name, allowedPaths)
	}
	return "", errors.New("the class of its provider is not Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider, and Sluice runs no Java classes")
}

func fromEnvironment(name, pattern string) (string, error) {
	if allowed, _ := regexp.MatchString("^(?:"+pattern+")$", name); pattern != "" && !allowed { // an invalid pattern allows nothing
		return "", errors.New("the allowlist.pattern of its provider does not allow it")
	}
	value, set := os.LookupEnv(name)
	if !set {
		return "", errors.New("it is not set in the environment")
	}
	return value, nil
}

func fromProperties(path, name, allowedPaths string) (string, error) {
	text, err := readAllowed(path, allowedPaths)
	if err != nil {
		return "", err
	}
	values, err := parseProperties(text)
	if err != nil {
		return "", fmt.Errorf("its file %w", err)
	}
	value, there := values[name]
	if !there {
		return "", errors.New("its file does not have this key")
	}
	return value, nil
}

// readAllowed reads a config provider's file if allowed.paths permits it. Kafka reads these files as UTF-8, unlike the
// properties file itself.
func readAllowed(path, allowedPaths string) (string, error) {
	contains := func(allowed string) bool {
		below, err := filepath.Rel(trimLikeJava(allowed), path)
		return err == nil && filepath.IsLocal(below)
	}
	if trimLikeJava(allowedPaths) != "" && !slices.ContainsFunc(strings.Split(allowedPaths, ","), contains) {
		return "", errors.New("the allowed.paths of its provider do not allow it")
	}
	text, err := readText(path, unicode.UTF8)
	if err != nil {
		return "", fmt.Errorf("its file %w", err)
	}
	return text, nil
}
