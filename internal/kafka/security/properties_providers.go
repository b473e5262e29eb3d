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

// A value in a Kafka properties file can have variables, such as ${env:PASSWORD}, which config providers resolve. This file
// implements Kafka's three built-in providers: for environment variables, directories and other properties files.

// keyProviders is the key that lists the names of the config providers, which keep secrets out of the file (KIP-421).
const keyProviders = "config.providers"

// maxVariables limits the variables in one value, because each variable can expand to a whole file.
const maxVariables = 16

// variablePattern matches ${provider:name} or ${provider:path:name}.
var variablePattern = regexp.MustCompile(`\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}`)

// expandVariables expands the variables of the config providers that the file lists. Other variables stay literal text.
func (f *propertiesReader) expandVariables(key, value string) string {
	if !strings.Contains(value, "${") {
		return value
	}
	providers, variableCount := splitList(f.values[keyProviders]), 0
	return variablePattern.ReplaceAllStringFunc(value, func(text string) string {
		parts := variablePattern.FindStringSubmatch(text)
		if f.keyErrors[key] != "" || !slices.Contains(providers, parts[1]) {
			return text
		}
		if variableCount++; variableCount > maxVariables {
			f.recordError(key, "has more than %d variables", maxVariables)
		}
		resolvedValue, err := f.resolveVariable(keyProviders+"."+parts[1], parts[2], parts[3])
		if err != nil {
			f.recordError(key, "has the variable %s, but %s", words.Quote(text), err)
		}
		return resolvedValue
	})
}

// resolveVariable resolves a variable as Kafka's config provider would. The provider is configured by the keys that begin with
// prefix, such as "config.providers.env".
func (f *propertiesReader) resolveVariable(prefix, path, name string) (string, error) {
	const providerPackage = "org.apache.kafka.common.config.provider."
	allowedPaths := f.values[prefix+".param.allowed.paths"]
	switch trimLikeJava(f.values[prefix+".class"]) {
	case providerPackage + "EnvVarConfigProvider":
		return lookUpInEnvironment(name, trimLikeJava(f.values[prefix+".param.allowlist.pattern"]))
	case providerPackage + "DirectoryConfigProvider":
		return readProviderFile(filepath.Join(path, name), allowedPaths)
	case providerPackage + "FileConfigProvider":
		return lookUpInPropertiesFile(path, name, allowedPaths)
	}
	return "", errors.New("the class of its provider is not Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider, and Sluice runs no Java classes")
}

func lookUpInEnvironment(name, pattern string) (string, error) {
	if allowed, _ := regexp.MatchString("^(?:"+pattern+")$", name); pattern != "" && !allowed { // an invalid pattern allows nothing
		return "", errors.New("the allowlist.pattern of its provider does not allow it")
	}
	value, isSet := os.LookupEnv(name)
	if !isSet {
		return "", errors.New("it is not set in the environment")
	}
	return value, nil
}

func lookUpInPropertiesFile(path, name, allowedPaths string) (string, error) {
	text, err := readProviderFile(path, allowedPaths)
	if err != nil {
		return "", err
	}
	values, err := parseProperties(text)
	if err != nil {
		return "", fmt.Errorf("its file %w", err)
	}
	value, ok := values[name]
	if !ok {
		return "", errors.New("its file does not have this key")
	}
	return value, nil
}

// readProviderFile reads a config provider's file if allowed.paths permits it. Kafka reads these files as UTF-8, unlike the
// properties file itself.
func readProviderFile(path, allowedPaths string) (string, error) {
	containsPath := func(allowedPath string) bool {
		relativePath, err := filepath.Rel(trimLikeJava(allowedPath), path)
		return err == nil && filepath.IsLocal(relativePath)
	}
	if trimLikeJava(allowedPaths) != "" && !slices.ContainsFunc(strings.Split(allowedPaths, ","), containsPath) {
		return "", errors.New("the allowed.paths of its provider do not allow it")
	}
	text, err := readText(path, unicode.UTF8)
	if err != nil {
		return "", fmt.Errorf("its file %w", err)
	}
	return text, nil
}
