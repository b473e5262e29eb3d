package options

import "github.com/spf13/pflag"

// deprecatedFlags maps each deprecated name of a flag to its current one.
var deprecatedFlags = map[string]string{
	"cluster-look-interval": "cluster-resync-interval",
}

// addDeprecatedFlags adds the deprecated names as hidden flags. A deprecated name sets the same option as the current name,
// so whichever comes last on the command line wins. That lets a deprecated name in the Helm value extraArgs override the
// chart's own arguments.
func addDeprecatedFlags(fs *pflag.FlagSet) {
	for deprecated, current := range deprecatedFlags {
		f := fs.Lookup(current)
		fs.AddFlag(&pflag.Flag{
			Name: deprecated, Usage: f.Usage, Value: f.Value, DefValue: f.DefValue, NoOptDefVal: f.NoOptDefVal,
			Deprecated: "use --" + current, Hidden: true,
		})
	}
}

// addDeprecatedTopicOnlyFlags makes topic-only mode, in which Sluice replaces Strimzi's topic operator, accept --enable-debug
// and ignore it. The flag would serve pprof profiles on the metrics endpoint. Profiles expose the memory of the process, and
// in topic-only mode that endpoint has no authentication.
func addDeprecatedTopicOnlyFlags(fs *pflag.FlagSet) {
	const name = "enable-debug"
	fs.String(name, "false", "no effect ["+envName(name)+"]")
	f := fs.Lookup(name)
	f.NoOptDefVal, f.Hidden = "true", true
	f.Deprecated = "it has no effect, because profiles would be served to everybody who can reach the metrics"
}

// shouldIgnoreEnvVar reports whether another setting takes precedence over the environment variable of the flag f:
//   - The flag is on the command line, under its current or its deprecated name.
//   - f is a deprecated flag, and the variable of the current flag is set.
func shouldIgnoreEnvVar(fs *pflag.FlagSet, f *pflag.Flag, lookup func(string) (string, bool)) bool {
	if current, ok := deprecatedFlags[f.Name]; ok {
		value, _ := lookup(envName(current))
		return f.Changed || fs.Changed(current) || value != ""
	}
	for deprecated, current := range deprecatedFlags {
		if current == f.Name && fs.Changed(deprecated) {
			return true
		}
	}
	return f.Changed
}
