package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

type validateOptions struct {
	paths, oldPaths  []string
	exclude          []string
	externalClusters []string
	recursive        bool
	allNamespaces    bool
	warnOnly         bool
	namespace        string
	kubeconfig       string
	kubeContext      string
	output           string
	policyFile       string
	connection       connectionFlags
	kafkaCluster     string
	rules            rule.Options
}

func (o *validateOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "context" { // also accept the name that this flag has in kubectl
			return "kube-context"
		}
		return pflag.NormalizedName(name)
	})
	f.StringArrayVarP(&o.paths, "filename", "f", nil, "`PATH` of a file or folder to check, or - for the standard input; can be repeated")
	f.BoolVarP(&o.recursive, "recursive", "R", false, "also read subfolders")
	f.StringArrayVar(&o.exclude, "exclude", nil, "skip the files and subfolders that match this `PATTERN`, written as in .gitignore; can be repeated")
	f.StringArrayVar(&o.oldPaths, "old", nil, "`PATH` of a file or folder with the previous manifests, so that changes are checked as updates; can be repeated")
	for _, flag := range []*pflag.Flag{f.Lookup("exclude"), f.Lookup("old")} {
		flag.Value = &patternFlag{Value: flag.Value, flags: f, argsBefore: math.MaxInt}
	}
	groupFlags(cmd, "Choose files", "filename", "recursive", "exclude", "old")

	f.StringVar(&o.kubeContext, "kube-context", "",
		"`NAME` of the kubeconfig context to read stored resources from; unless --old is set, manifests are checked as updates to them (alias: --context)")
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig `FILE` for --kube-context (default: $KUBECONFIG, else ~/.kube/config)")
	f.StringVarP(&o.namespace, "namespace", "n", "",
		"`NAME` of the namespace for objects without one (default: the context's namespace); without files, check the resources stored in it")
	f.BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "check the resources stored in all namespaces of --kube-context, instead of files")
	groupFlags(cmd, "Read a Kubernetes cluster", "kube-context", "kubeconfig", "namespace", "all-namespaces")

	o.connection.addKafkaFlags(cmd)
	f.StringVar(&o.kafkaCluster, "cluster", "", "`NAME` of the Kafka to connect to in --kube-context; with --bootstrap-server, the label strimzi.io/cluster of its manifests, if they belong to several clusters")
	groupFlags(cmd, "Compare with a Kafka cluster", "cluster", "kafka-namespace", "listener", "secret", "bootstrap-server", "command-config")

	f.Var(&singleFileFlag{&o.policyFile}, "policies", "YAML `FILE` with your own policies for topics, under the key \"policies\" as in the chart's values; without manifests, only this file is checked")
	f.StringVar(&o.rules.KafkaVersion, "kafka-version", "", "Kafka `VERSION` to check configs against if there is no Kafka resource: "+
		words.OneOf(configdef.Versions())+" (default: accept what is valid in any of these)")
	f.StringSliceVar(&o.externalClusters, "external-cluster", nil,
		"`NAME` of an entry in the operator's externalClusters, whose topics may have configs and values that Apache Kafka lacks; can be repeated")
	f.BoolVar(&o.rules.StrictConfig, "strict-config", false, "refuse configs that would be ignored or would make writes fail, instead of warning about them")
	f.BoolVar(&o.warnOnly, "warn-only", false, "warn instead of refusing, except where a rule protects data or other tenants")
	f.BoolVar(&o.rules.AllowPrivilegedPods, "allow-privileged-pods", false,
		"allow pods that do not meet the restricted Pod Security Standard in clusters that Sluice runs")
	groupFlags(cmd, "Match the settings of your operator", "policies", "kafka-version", "external-cluster", "strict-config", "warn-only", "allow-privileged-pods")

	f.StringVarP(&o.output, "output", "o", validate.FormatText, "`FORMAT` of the report: "+words.OneOf(validate.Formats))

	completeFlagValues(cmd, "output", validate.Formats...)
	completeFlagValues(cmd, "kafka-version", configdef.Versions()...)
	completeFlagWithFunc(cmd, "kube-context", completeKubeContexts)
	completeFlagWithFunc(cmd, "cluster", completeKafkas)
}

// parseFlags adds the paths from the positional arguments to the files to check, and validates the flags.
func (o *validateOptions) parseFlags(flags *pflag.FlagSet) error {
	o.paths = append(o.paths, flags.Args()...)
	if o.kubeContext != "" && !flags.Changed("bootstrap-server") {
		o.connection.name = o.kafkaCluster
	}
	firstPathAfter := func(name string) string { return flags.Arg(flags.Lookup(name).Value.(*patternFlag).argsBefore) }
	switch afterExclude, afterOld := firstPathAfter("exclude"), firstPathAfter("old"); {
	case afterExclude != "":
		return fmt.Errorf("%s is ambiguous, because the shell may have expanded an unquoted --exclude pattern into it: "+
			"put the pattern in quotes, and name what to check with -f", words.Quote(afterExclude))
	case afterOld != "":
		return fmt.Errorf("%s may be a new file, or an old one from a pattern that the shell has expanded: "+
			"name each new file or folder with -f, and each old one with --old", words.Quote(afterOld))
	case o.kubeconfig != "" && o.kubeContext == "":
		return errors.New("--kubeconfig is given without --kube-context: name the context to use")
	}
	return cmp.Or(parseOutputFormat(&o.output, validate.Formats), o.requireSomethingToCheck(), o.checkConnection(),
		parseKafkaVersion(&o.rules.KafkaVersion))
}

// patternFlag counts the positional arguments before the first use of a flag. Later arguments are refused, because they may come
// from an unquoted pattern. For example, the shell expands `--old old/*` to `--old old/a old/b`, and old/b would then be checked
// as a new file.
type patternFlag struct {
	pflag.Value
	flags      *pflag.FlagSet
	argsBefore int
}

func (p *patternFlag) Set(value string) error {
	p.argsBefore = min(p.argsBefore, p.flags.NArg())
	return p.Value.Set(value)
}

// parseKafkaVersion validates --kafka-version, and expands a minor version such as 4.3 to its newest known patch release.
func parseKafkaVersion(version *string) error {
	fullVersion := strings.TrimPrefix(*version, "v")
	for _, known := range configdef.Versions() {
		if strings.Count(fullVersion, ".") == 1 && strings.HasPrefix(known, fullVersion+".") {
			fullVersion = known
		}
	}
	if _, _, ok := configdef.ReleaseOf(fullVersion); !ok && *version != "" {
		return fmt.Errorf("--kafka-version=%s: the known versions are %s", words.Command(*version), strings.Join(configdef.Versions(), ", "))
	}
	*version = fullVersion
	return nil
}

// requireSomethingToCheck returns an error unless the flags select something to check: files, only the policy file, or the
// resources that are stored in a Kubernetes cluster.
func (o *validateOptions) requireSomethingToCheck() error {
	switch {
	case o.allNamespaces && (len(o.paths) > 0 || o.namespace != ""):
		return errors.New("--all-namespaces checks all stored resources: remove it, or remove the files and --namespace")
	case len(o.paths) > 0, o.checksOnlyPolicyFile():
		return nil
	case !o.allNamespaces && o.namespace == "", len(o.oldPaths) > 0, len(o.exclude) > 0, o.recursive:
		return errors.New("there is nothing to check: name a file or folder, or - for the standard input; to check stored resources, use only --kube-context with -A or -n")
	case o.kubeContext == "":
		return errors.New("--kube-context is missing: name the cluster whose resources to check, or name a file or folder")
	}
	return nil
}

func (o *validateOptions) checkConnection() error {
	switch connects := len(o.connection.bootstrapServers) > 0; {
	case o.connection.name != "" && len(o.paths) == 0:
		return errors.New("--cluster compares files with Kafka: name a file or folder")
	case o.connection.name != "":
	case connects && len(o.paths) == 0:
		return errors.New("--bootstrap-server compares files with Kafka: name a file or folder")
	case !connects && (o.kafkaCluster != "" || o.connection.commandConfig != ""):
		return errors.New("--cluster and --command-config need --bootstrap-server, or both --kube-context and --cluster: say which Kafka to compare with")
	}
	return nil
}

// checksOnlyPolicyFile reports whether the policy file is all that there is to check.
func (o *validateOptions) checksOnlyPolicyFile() bool {
	return o.policyFile != "" && len(o.paths)+len(o.oldPaths)+len(o.exclude) == 0 && o.kubeContext+o.namespace == "" &&
		!o.allNamespaces && !o.recursive
}

// singleFileFlag is the value of a flag that takes exactly one file, such as --policies. It refuses an empty value and a repeated
// flag, because in both cases policies that the user expects would silently not be checked.
type singleFileFlag struct{ path *string }

func (f *singleFileFlag) String() string { return *f.path }
func (*singleFileFlag) Type() string     { return "string" }

func (f *singleFileFlag) Set(path string) error {
	if path == "" || *f.path != "" {
		return errors.New("name exactly one file")
	}
	*f.path = path
	return nil
}
