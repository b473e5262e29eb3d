// Package logging creates the logger that the whole operator process shares.
package logging

import (
	"fmt"
	"io"
	"os"

	"github.com/go-logr/logr"
	"github.com/go-logr/zapr"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// New returns a logger that writes one line per entry to out, as JSON or in a format for
// reading on a console.
func New(opts options.Log, out io.Writer) (logr.Logger, error) {
	verbosity, err := options.ParseLevel(opts.Level)
	if err != nil {
		return logr.Discard(), fmt.Errorf("log level %q: %w", opts.Level, err)
	}
	config := zap.NewProductionEncoderConfig()
	config.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	config.EncodeDuration = zapcore.StringDurationEncoder
	encoder := zapcore.NewJSONEncoder(config)
	if opts.Format == options.LogFormatConsole {
		encoder = zapcore.NewConsoleEncoder(config)
	}
	// zap counts in the opposite direction: zapr maps logr's V(n) to zap's level -n. A verbosity of -1 stands for "errors
	// only", but would become zap's warning level (1), so it is mapped to the error level (2) explicitly.
	level := zapcore.Level(-verbosity)
	if verbosity < 0 {
		level = zapcore.ErrorLevel
	}
	core := zapcore.NewCore(encoder, zapcore.Lock(zapcore.AddSync(out)), level)
	log := zapr.NewLogger(zap.New(core, zap.ErrorOutput(zapcore.Lock(os.Stderr))))
	// Errors about creating an object in a namespace that is being deleted are unavoidable, so they are logged as info.
	return log.WithSink(namespaceDeletionErrorFilter{log.GetSink()}), nil
}
