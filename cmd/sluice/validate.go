package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/cli/validate/livecluster"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const validateName = "validate"

// errRefused is returned if a manifest would be refused.
var errRefused = errors.New("a manifest would be refused")

type validateOptions struct {
	files, old    []string
	exclude       []string
	external      []string
	recursive     bool
	allNamespaces bool
	warnOnly      bool
	namespace     string
	kubeconfig    string
	kubeContext   string
	output        string
	rules         rule.Options
}

func newValidateCommand() *cobra.Command {
	var opts validateOptions
	cmd := &cobra.Command{
		Use:   validateName + " (-f FILE|DIR|- | --kube-context NAME (-A | -n NAMESPACE))",
		Short: "Check manifests or stored resources with the rules of the webhooks",
		Long: "Checks manifests with the rules of the admission webhooks. All files are checked together, so it also\n" +
			"finds topics with the same name, or pools that do not match their Kafka. Prints FILE:LINE:\n" +
			"error|warning: KIND/NAME: FIELD: the problem and how to fix it. Exits with 0 if all manifests are valid,\n" +
			"with 1 if some would be refused, and with 2 if it could not run. It needs no cluster; --kube-context\n" +
			"also reads the objects in one. With -A or -n instead of -f, it checks the resources that are stored there.",
		Example: "  sluice validate -R -f topics/\n" +
			"  helm template my-release my-chart | sluice validate -f -\n" +
			"  sluice validate -f new/ --old old/\n" +
			"  sluice validate -R -f . --exclude tests/ --exclude '*.draft.yaml'\n" +
			"  sluice validate -R -f . -o github\n" +
			"  sluice validate --kube-context prod -A",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runValidate(cmd, opts)
		},
	}
	f := cmd.Flags()
	f.StringArrayVarP(&opts.files, "filename", "f", nil, "file or folder to check, or - for the standard input; can be repeated")
	f.BoolVarP(&opts.recursive, "recursive", "R", false, "also read subfolders")
	f.StringArrayVar(&opts.exclude, "exclude", nil, "skip the files and subfolders that match this pattern, written as in .gitignore; can be repeated")
	f.StringArrayVar(&opts.old, "old", nil, "file or folder with the old objects: check those with the same name as updates; can be repeated")
	f.StringVarP(&opts.namespace, "namespace", "n", "", "namespace of objects without one (default: that of --kube-context); without -f, check the resources stored in it")
	f.BoolVarP(&opts.allNamespaces, "all-namespaces", "A", false, "check the resources stored in all namespaces of --kube-context, instead of files")
	f.BoolVar(&opts.warnOnly, "warn-only", false, "as in the operator: warn instead of refusing, except where a rule protects data or other tenants")
	f.StringVar(&opts.kubeContext, "kube-context", "", "context of the kubeconfig: also read the objects in this cluster, and check updates of them unless --old is set")
	f.StringVar(&opts.kubeconfig, "kubeconfig", "", "kubeconfig file for --kube-context (default: $KUBECONFIG, else ~/.kube/config)")
	f.StringVar(&opts.rules.KafkaVersion, "kafka-version", "", "version of Kafka for options, if there is no Kafka resource: "+
		strings.Join(configdef.Versions(), ", ")+" (default: options of any of these)")
	f.StringSliceVar(&opts.external, "external-cluster", nil,
		"name of an entry of the operator's externalClusters, whose topics may have options and values that Apache Kafka lacks; can be repeated")
	f.BoolVar(&opts.rules.StrictConfig, "strict-config", false, "refuse options that are ignored or make writes fail, instead of warning about them")
	f.BoolVar(&opts.rules.AllowPrivilegedPods, "allow-privileged-pods", false,
		"as in the operator: allow pods that do not meet the restricted Pod Security Standard in clusters that Sluice runs")
	f.StringVarP(&opts.output, "output", "o", validate.FormatText, "format of the report: "+strings.Join(validate.Formats, ", "))
	return cmd
}

// validateGCPercent is how far the heap may grow between collections. Nearly all that a run keeps lives until its
// end, so Go's default of 100 would double its memory.
const validateGCPercent = 30

func runValidate(cmd *cobra.Command, opts validateOptions) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(validateGCPercent)
	}
	req, err := opts.request(cmd.InOrStdin())
	if err != nil {
		return err
	}
	bar := &progress{out: cmd.ErrOrStderr()}
	if isTerminal(cmd.ErrOrStderr()) {
		req.Progress = bar
	}
	report, runErr := opts.run(cmd.Context(), req)
	bar.finish()
	if report == nil {
		return runErr
	}
	if err := report.Write(cmd.OutOrStdout(), opts.output); err != nil {
		return errors.Join(runErr, err)
	}
	fmt.Fprintln(cmd.ErrOrStderr(), report.Summary())
	if runErr == nil && report.Count(validate.Error) > 0 {
		return errRefused
	}
	return runErr
}

// request returns the request for the flags, or why they are invalid.
func (o validateOptions) request(stdin io.Reader) (validate.Request, error) {
	req := validate.Request{Namespace: o.namespace, Rules: o.rules, WarnOnly: o.warnOnly, ExternalClusters: o.external}
	if !slices.Contains(validate.Formats, o.output) {
		return req, fmt.Errorf("--output=%s: the formats are %s", o.output, strings.Join(validate.Formats, ", "))
	}
	if err := o.checkSource(); err != nil {
		return req, err
	}
	if v := o.rules.KafkaVersion; v != "" {
		if _, _, ok := configdef.ReleaseOf(v); !ok {
			return req, fmt.Errorf("--kafka-version=%s: the known versions are %s", v, strings.Join(configdef.Versions(), ", "))
		}
	}
	if o.kubeconfig != "" && o.kubeContext == "" {
		return req, errors.New("--kubeconfig is given without --kube-context: name the context to use")
	}
	exclude, err := validate.ParseExclude(o.exclude)
	if err != nil {
		return req, fmt.Errorf("--exclude: %w", err)
	}
	if req.Files, err = list("--filename", o.files, o.recursive, exclude, stdin); err != nil {
		return req, err
	}
	req.Files = withoutOld(req.Files, o.files, o.old)
	req.Old, err = list("--old", o.old, o.recursive, exclude, nil)
	return req, err
}

// withoutOld removes the old files that lie within a folder of new ones, as with -f . --old .old.
func withoutOld(files []validate.File, given, olds []string) []validate.File {
	for _, old := range olds {
		if !slices.ContainsFunc(given, func(name string) bool { return within(name, old) }) {
			files = slices.DeleteFunc(files, func(f validate.File) bool { return f.Name != validate.Stdin && within(f.Name, old) })
		}
	}
	return files
}

// within reports whether a path is the folder, or below it.
func within(path, folder string) bool {
	path, pathErr := filepath.Abs(path)
	folder, folderErr := filepath.Abs(folder)
	below, err := filepath.Rel(folder, path)
	return errors.Join(pathErr, folderErr, err) == nil && filepath.IsLocal(below)
}

// checkSource returns an error unless the flags select either files or stored resources.
func (o validateOptions) checkSource() error {
	switch {
	case o.allNamespaces && (len(o.files) > 0 || o.namespace != ""):
		return errors.New("--all-namespaces checks all stored resources: remove it, or remove --filename and --namespace")
	case len(o.files) > 0:
		return nil
	case !o.allNamespaces && o.namespace == "", len(o.old) > 0, len(o.exclude) > 0, o.recursive:
		return errors.New("--filename is missing: name a file or folder, or - for the standard input; to check stored resources, use only --kube-context with -A or -n")
	case o.kubeContext == "":
		return errors.New("--kube-context is missing: name the cluster whose resources to check, or name files with --filename")
	}
	return nil
}

// run checks the files or, if there are none, the stored resources.
func (o validateOptions) run(ctx context.Context, req validate.Request) (*validate.Report, error) {
	if o.kubeContext == "" {
		return validate.Run(ctx, req)
	}
	cluster, namespace, err := livecluster.Open(o.kubeconfig, o.kubeContext)
	if err != nil {
		return nil, err
	}
	req.Cluster = cluster
	if len(o.files) == 0 {
		return validate.RunStored(ctx, cluster, req)
	}
	req.Namespace = cmp.Or(req.Namespace, namespace)
	return validate.Run(ctx, req)
}

// list returns the files for the values of a flag.
func list(flag string, names []string, recursive bool, exclude validate.Exclude, stdin io.Reader) ([]validate.File, error) {
	var files []validate.File
	for _, name := range names {
		if name == validate.Stdin {
			if stdin == nil {
				return nil, fmt.Errorf("%s=-: the standard input is not supported: name a file or folder", flag)
			}
			files = append(files, validate.OneFile(name, func() (io.ReadCloser, error) { return io.NopCloser(stdin), nil }))
			continue
		}
		info, err := os.Stat(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
		if !info.IsDir() {
			files = append(files, validate.OneFile(filepath.Clean(name), func() (io.ReadCloser, error) { return os.Open(name) }))
			continue
		}
		found, err := folder(name, recursive, exclude)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
		files = append(files, found...)
	}
	return files, nil
}

func folder(name string, recursive bool, exclude validate.Exclude) ([]validate.File, error) {
	files, err := validate.Folder(os.DirFS(name), recursive, func(below string) string {
		return filepath.Join(name, filepath.FromSlash(below))
	}, exclude)
	if errors.Is(err, validate.ErrNoFiles) && !recursive && hasFolders(name) {
		return nil, fmt.Errorf("%w; -R also reads subfolders", err)
	}
	return files, err
}

func hasFolders(name string) bool {
	entries, err := os.ReadDir(name)
	return err == nil && slices.ContainsFunc(entries, fs.DirEntry.IsDir)
}

// isTerminal reports whether the stream is a terminal.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// progress is a bar on a terminal.
type progress struct {
	out io.Writer
	bar *progressbar.ProgressBar
}

// Start implements offline.Progress.
func (p *progress) Start(steps int) {
	p.bar = progressbar.NewOptions(steps,
		progressbar.OptionSetWriter(p.out), progressbar.OptionSetDescription("Checking"),
		progressbar.OptionShowCount(), progressbar.OptionClearOnFinish(), progressbar.OptionSetWidth(30))
}

// Step implements offline.Progress. It is safe for concurrent use, and ignores errors of the
// terminal.
func (p *progress) Step() { _ = p.bar.Add(1) }

func (p *progress) finish() {
	if p.bar != nil {
		_ = p.bar.Finish()
	}
}
