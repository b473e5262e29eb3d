package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// CruiseControl returns a Cruise Control client that reads its CA, username and password from their files for each request, so
// that it picks up rotated credentials. It returns an error if one of the files cannot be read now.
func CruiseControl(settings options.CruiseControl) (*cruisecontrol.Client, error) {
	_, err := readCruiseControlCredentials(settings)
	return &cruisecontrol.Client{
		URL: settings.URL,
		Credentials: func(context.Context) (cruisecontrol.Credentials, error) {
			return readCruiseControlCredentials(settings)
		},
	}, err
}

func readCruiseControlCredentials(settings options.CruiseControl) (cruisecontrol.Credentials, error) {
	var errs []error
	read := func(envVarSuffix, path string) string {
		if path == "" {
			return ""
		}
		content, err := os.ReadFile(path)
		if err == nil && len(content) == 0 {
			err = fmt.Errorf("%s is empty", path)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("reading the file of STRIMZI_CRUISE_CONTROL_%s: %w", envVarSuffix, err))
		}
		return strings.TrimRight(string(content), "\r\n")
	}
	credentials := cruisecontrol.Credentials{
		CA:       []byte(read("CRT_FILE_PATH", settings.CAFile)),
		Username: read("API_USER_PATH", settings.UsernameFile),
		Password: read("API_PASS_PATH", settings.PasswordFile),
	}
	return credentials, errors.Join(errs...)
}
