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

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/sluice-kafka/sluice/internal/cli/livecluster"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/words"
)

const validateName = "validate"

// errRefused is returned if a manifest would be refused.
var errRefused = errors.New("a manifest would be refused")

func newValidateCommand() *cobra.Command {
	var opts validateOptions
	cmd := &cobra.Command{
		Use:        validateName + " (PATH... | --kube-context NAME (-A | -n NAMESPACE))",
		Short:      "Find mistakes in Strimzi's resources, in files or a cluster",
		GroupID:    groupManifests,
		SuggestFor: []string{"lint", "verify"},
		Long: `Checks manifests against the admission rules, without needing a cluster. All
files are checked together, so the command also finds duplicate topics and node
pools that do not match their Kafka. Each finding is printed on one line:

  FILE:LINE: error|warning: KIND/NAME: FIELD: the problem and how to fix it

With --kube-context it also reads the objects in a cluster. With -A or -n
instead of files, it checks the resources that are stored there.

Exits with 0 if all manifests are valid, with 1 if some would be refused, and
with 2 if it could not run.`,
		Example: "  sluice validate -R topics/\n" +
			"  helm template my-release my-chart | sluice validate -\n" +
			"  sluice validate -f new/ --old old/\n" +
			"  sluice validate -R -f . --exclude tests/ --exclude '*.draft.yaml'\n" +
			"  sluice validate -R -f . -o github\n" +
			"  sluice validate --kube-context prod -A",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, paths []string) error {
			if err := opts.complete(paths); err != nil {
				return err
			}
			return runValidate(cmd, opts)
		},
	}
	opts.addFlags(cmd)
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
	if runErr != nil {
		runErr = runError{runErr}
	}
	if report == nil {
		return runErr
	}
	if err := report.Write(cmd.OutOrStdout(), opts.output); err != nil {
		return runError{errors.Join(runErr, err)}
	}
	fmt.Fprintln(cmd.ErrOrStderr(), report.Summary())
	if opts.output == validate.FormatText {
		suggestExplain(cmd, report)
	}
	if runErr == nil && report.Count(validate.Error) > 0 {
		return errRefused
	}
	return runErr
}

// request lists the files that the flags name.
func (o validateOptions) request(stdin io.Reader) (validate.Request, error) {
	req := validate.Request{Namespace: o.namespace, Rules: o.rules, WarnOnly: o.warnOnly, ExternalClusters: o.external}
	exclude, err := validate.ParseExclude(o.exclude)
	if err != nil {
		return req, fmt.Errorf("--exclude: %w", err)
	}
	if req.Files, err = list("", o.files, o.recursive, exclude, stdin); err != nil {
		return req, err
	}
	req.Files = withoutOld(req.Files, o.files, o.old)
	req.Old, err = list("--old=", o.old, o.recursive, exclude, nil)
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

// list returns the files at paths. In errors, the prefix comes before a path.
func list(prefix string, names []string, recursive bool, exclude validate.Exclude, stdin io.Reader) ([]validate.File, error) {
	var files []validate.File
	for _, name := range names {
		if name == validate.Stdin {
			if stdin == nil {
				return nil, fmt.Errorf("%s-: the standard input is not supported: name a file or folder", prefix)
			}
			files = append(files, validate.OneFile(name, func() (io.ReadCloser, error) { return io.NopCloser(stdin), nil }))
			continue
		}
		info, err := os.Stat(name)
		if err != nil {
			return nil, words.FileError(prefix, name, err)
		}
		if !info.IsDir() {
			files = append(files, validate.OneFile(filepath.Clean(name), func() (io.ReadCloser, error) { return os.Open(name) }))
			continue
		}
		found, err := folder(name, recursive, exclude)
		if err != nil {
			return nil, err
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

// Start implements validate.Progress.
func (p *progress) Start(steps int) {
	p.bar = progressbar.NewOptions(steps,
		progressbar.OptionSetWriter(p.out), progressbar.OptionSetDescription("Checking"),
		progressbar.OptionShowCount(), progressbar.OptionClearOnFinish(), progressbar.OptionSetWidth(30))
}

// Step implements validate.Progress. It is safe for concurrent use, and ignores errors of the
// terminal.
func (p *progress) Step() { _ = p.bar.Add(1) }

func (p *progress) finish() {
	if p.bar != nil {
		_ = p.bar.Finish()
	}
}
