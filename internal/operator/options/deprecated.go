package options

import "github.com/spf13/pflag"

// deprecatedFlags maps each deprecated name of a flag to its current one.
var deprecatedFlags = map[string]string{
	"cluster-look-interval": "cluster-resync-interval",
}

// addDeprecatedFlags adds the deprecated names, which the help does not show. Both names set the same option, so whichever
// comes last on the command line wins. That lets a deprecated name in the Helm value extraArgs override the chart's own
// arguments.
func addDeprecatedFlags(fs *pflag.FlagSet) {
	for deprecated, current := range deprecatedFlags {
		f := fs.Lookup(current)
		fs.AddFlag(&pflag.Flag{
			Name: deprecated, Usage: f.Usage, Value: f.Value, DefValue: f.DefValue, NoOptDefVal: f.NoOptDefVal,
			Deprecated: "use --" + current, Hidden: true,
		})
	}
}

// addDeprecatedTopicOnlyFlags accepts --enable-debug and ignores it. The flag would serve profiles, which expose the memory of
// the process, on the metrics endpoint. In topic-only mode, where Sluice replaces Strimzi's topic operator, that endpoint has
// no authentication.
func addDeprecatedTopicOnlyFlags(fs *pflag.FlagSet) {
	const name = "enable-debug"
	fs.String(name, "false", "no effect ["+envName(name)+"]")
	f := fs.Lookup(name)
	f.NoOptDefVal, f.Hidden = "true", true
	f.Deprecated = "it has no effect, because profiles would be served to everybody who can reach the metrics"
}

// overridesVariable reports whether the environment variable of the flag f must be ignored. That is the case if the flag is on
// the command line, under its current or its deprecated name. The variable of a deprecated flag is also ignored if the
// variable of the current flag is set.
func overridesVariable(fs *pflag.FlagSet, f *pflag.Flag, lookup func(string) (string, bool)) bool {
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
