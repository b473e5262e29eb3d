package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"
	"golang.org/x/term"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cli/livecluster"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/words"
)

const validateCommandName = "validate"

// errManifestRefused is returned if a manifest would be refused.
var errManifestRefused = errors.New("a manifest would be refused")

// newValidateCommand returns `sluice validate`. In its help, "what is lost" means the records that applying the manifests would
// delete.
func newValidateCommand() *cobra.Command {
	opts := validateOptions{connection: connectionFlags{readOnly: true}}
	cmd := &cobra.Command{
		Use:        validateCommandName + " (PATH... | --kube-context NAME (-A | -n NAMESPACE))",
		Short:      "Find mistakes in Strimzi's resources, in files or a cluster",
		GroupID:    groupManifests,
		SuggestFor: []string{"lint", "verify"},
		Long: `Checks manifests against the admission rules, without needing a cluster. All
files are checked together, so the command also finds duplicate topics and node
pools that do not match their Kafka. Each finding is printed on one line:

  FILE:LINE: error|warning: KIND/NAME: FIELD: the problem and how to fix it

With --old, it warns about changes that delete records or topics. With
--kube-context and --cluster, or with --bootstrap-server, it compares the topics
with Kafka and counts what is lost.

With --kube-context it also reads the objects in a cluster. With -A or -n
instead of files, it checks the resources that are stored there.

Exits with 0 if all manifests are valid, with 1 if some would be refused, and
with 2 if it could not run.`,
		Example: "  sluice validate -R topics/\n" +
			"  helm template my-release my-chart | sluice validate -\n" +
			"  sluice validate -f new/ --old old/\n" +
			"  sluice validate new/ --kube-context prod -n kafka --cluster my-cluster\n" +
			"  sluice validate -f new/ --old old/ --bootstrap-server kafka:9092\n" +
			"  sluice validate -R -f . --exclude tests/ --exclude '*.draft.yaml'\n" +
			"  sluice validate -R -f topics/ --policies policies.yaml\n" +
			"  sluice validate -R -f . -o github\n" +
			"  sluice validate --kube-context prod -A",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(opts.parseFlags(cmd.Flags()), opts.connection.check(cmd)); err != nil {
				return err
			}
			return runValidate(cmd, opts)
		},
	}
	opts.addFlags(cmd)
	return cmd
}

// validateGCPercent is the GOGC value of `sluice validate`. The command keeps nearly all parsed manifests in memory until it
// exits, and Go's default of 100 would let the heap grow to twice their size.
const validateGCPercent = 30

// runValidate checks the manifests and prints the report. It returns a mistake on the command line as a bare error, which is
// printed with a hint at --help. Other failures are wrapped in runError, which omits that hint.
func runValidate(cmd *cobra.Command, opts validateOptions) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(validateGCPercent)
	}
	req, err := opts.buildRequest(cmd.InOrStdin())
	if err != nil {
		return err
	}
	if req.Policies, err = policy.Load(opts.policyFile); err != nil {
		return runError{err}
	}
	if opts.checksOnlyPolicyFile() {
		fmt.Fprintln(cmd.ErrOrStderr(), "The policies are valid. To check topics against them, also name files or a cluster.")
		return nil
	}
	if cmd.Flags().Changed("bootstrap-server") || opts.connection.name != "" {
		conn, err := opts.connection.connect(cmd)
		if err != nil {
			return err
		}
		defer conn.client.Close()
		req.Kafka = &validate.Kafka{Admin: conn.client, Name: opts.kafkaCluster, Clock: clock.RealClock{}}
		if conn.byName != nil && opts.connection.namespace == "" {
			req.Kafka.Namespace = conn.byName.Resource.Namespace
		}
	}
	bar := &progressBar{out: cmd.ErrOrStderr()}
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
		printExplainCommandHint(cmd, report)
	}
	if runErr == nil && report.Count(validate.Error) > 0 {
		return errManifestRefused
	}
	return runErr
}

// buildRequest builds the validation request from the flags. It lists the new files, which are the manifests to check, and the
// old files, which are the previous versions of those manifests from --old.
func (o validateOptions) buildRequest(stdin io.Reader) (validate.Request, error) {
	req := validate.Request{Namespace: o.namespace, Rules: o.rules, WarnOnly: o.warnOnly, ExternalClusters: o.externalClusters}
	exclude, err := validate.ParseExclude(o.exclude)
	if err != nil {
		return req, fmt.Errorf("--exclude: %w", err)
	}
	for _, path := range o.paths {
		files, err := listFiles("", path, o.recursive, exclude, stdin)
		// With --old, an empty folder is not an error, because the change may have removed its last manifest.
		if isEmptiedFolder := len(o.oldPaths) > 0 && errors.Is(err, validate.ErrNoFiles) && !hasManifests(path); err != nil && !isEmptiedFolder {
			return req, err
		}
		req.Files = append(req.Files, files...)
		if len(o.oldPaths) > 0 || !o.recursive {
			req.OtherFiles = append(req.OtherFiles, listOtherFiles(path, o.recursive, exclude)...)
		}
	}
	req.Files = withoutOldFiles(req.Files, o.paths, o.oldPaths)
	req.OtherFiles = withoutOldFiles(req.OtherFiles, o.paths, o.oldPaths)
	scope := validate.Scope{Paths: o.paths, OldPaths: o.oldPaths, Recursive: o.recursive, Exclude: exclude, Files: req.Files}
	otherScope := validate.Scope{Paths: o.paths, OldPaths: o.oldPaths, Recursive: true, Exclude: exclude, Files: req.OtherFiles}
	for _, path := range o.oldPaths {
		files, err := listFiles("--old=", path, o.recursive, exclude, nil)
		// An empty --old folder is an error. It may come from a failed checkout, and the change would then seem to remove
		// nothing.
		if errors.Is(err, validate.ErrNoFiles) {
			return req, fmt.Errorf("%w; if there is no previous version, leave out --old", err)
		} else if err != nil {
			return req, err
		}
		files, others := o.withoutNewFolders(files, path), o.withoutNewFolders(listOtherFiles(path, o.recursive, exclude), path)
		scope.FindSuccessors(path, files)
		otherScope.FindSuccessors(path, others)
		req.Old, req.OldOtherFiles = append(req.Old, files...), append(req.OldOtherFiles, others...)
	}
	return req, nil
}

// withoutOldFiles removes the files under oldPaths from the list of new files. For example, with `-f . --old .old`, the files in
// .old must not be checked as new. As an exception, an old path removes nothing if one of newPaths lies within it, as with `-f
// manifests/next --old manifests`.
func withoutOldFiles(files []validate.File, newPaths, oldPaths []string) []validate.File {
	for _, oldPath := range oldPaths {
		if slices.ContainsFunc(newPaths, func(name string) bool { return validate.Within(realPath(name), realPath(oldPath)) }) {
			continue
		}
		for _, name := range newPaths {
			if below, err := filepath.Rel(realPath(name), realPath(oldPath)); err == nil && filepath.IsLocal(below) {
				files = slices.DeleteFunc(files, func(f validate.File) bool { return validate.Within(f.Name, filepath.Join(name, below)) })
			}
		}
	}
	return files
}

// realPath returns the absolute path of a file or folder, without symbolic links if they can be resolved.
func realPath(name string) string {
	absolute, _ := filepath.Abs(name)
	resolved, _ := filepath.EvalSymlinks(absolute)
	return cmp.Or(resolved, absolute, name)
}

// withoutNewFolders removes the files of new folders from the files that were found at oldPath, as with `-f manifests/next --old
// manifests`.
func (o validateOptions) withoutNewFolders(files []validate.File, oldPath string) []validate.File {
	folders := slices.DeleteFunc(slices.Clone(o.paths), func(name string) bool {
		info, err := os.Stat(name)
		return err != nil || !info.IsDir()
	})
	return withoutOldFiles(files, []string{oldPath}, folders)
}

// run validates the files or, if there are none, the resources that are stored in the Kubernetes cluster of --kube-context.
func (o validateOptions) run(ctx context.Context, req validate.Request) (*validate.Report, error) {
	if o.kubeContext == "" {
		return validate.Run(ctx, req)
	}
	cluster, namespace, err := livecluster.Open(o.kubeconfig, o.kubeContext)
	if err != nil {
		return nil, err
	}
	req.Cluster = cluster
	if len(o.paths) == 0 {
		return validate.RunStored(ctx, cluster, req)
	}
	req.Namespace = cmp.Or(req.Namespace, namespace)
	return validate.Run(ctx, req)
}

// listFiles returns the manifest files at the path name, which is a file, a folder, or "-" for the standard input. flagPrefix is
// the flag that the path came from, such as "--old=", and is put before the path in error messages.
func listFiles(flagPrefix, name string, recursive bool, exclude validate.Exclude, stdin io.Reader) ([]validate.File, error) {
	if name == validate.Stdin {
		if stdin == nil {
			return nil, fmt.Errorf("%s-: the standard input is not supported: name a file or folder", flagPrefix)
		}
		return []validate.File{validate.OneFile(name, func() (io.ReadCloser, error) { return io.NopCloser(stdin), nil })}, nil
	}
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, words.FileError(flagPrefix, name, err)
	case info.IsDir():
		return listFolder(name, recursive, exclude)
	}
	return []validate.File{validate.OneFile(filepath.Clean(name), func() (io.ReadCloser, error) { return os.Open(name) })}, nil
}

func listFolder(name string, recursive bool, exclude validate.Exclude) ([]validate.File, error) {
	files, err := validate.Folder(os.DirFS(name), recursive, displayPathFunc(name), exclude)
	if errors.Is(err, validate.ErrNoFiles) && !recursive && hasManifests(name) {
		return nil, fmt.Errorf("%w; -R also reads subfolders", err)
	}
	return files, err
}

// listOtherFiles returns the files in a folder that listFiles omits. It returns nothing if the path is not a folder.
func listOtherFiles(name string, recursive bool, exclude validate.Exclude) []validate.File {
	if name == validate.Stdin {
		return nil
	}
	return validate.OtherFiles(os.DirFS(name), recursive, displayPathFunc(name), exclude)
}

// displayPathFunc returns a function that converts a path relative to folder into the path to show in messages, by prepending
// folder.
func displayPathFunc(folder string) func(string) string {
	return func(relativePath string) string { return filepath.Join(folder, filepath.FromSlash(relativePath)) }
}

// hasManifests reports whether a folder or any of its subfolders contains a manifest file.
func hasManifests(name string) bool {
	files, _ := listFolder(name, true, nil)
	return len(files) > 0
}

// isTerminal reports whether the stream is a terminal.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// progressBar shows a progress bar on a terminal.
type progressBar struct {
	out io.Writer
	bar *progressbar.ProgressBar
}

// Start implements validate.Progress.
func (p *progressBar) Start(steps int) {
	p.bar = progressbar.NewOptions(steps,
		progressbar.OptionSetWriter(p.out), progressbar.OptionSetDescription("Checking"),
		progressbar.OptionShowCount(), progressbar.OptionClearOnFinish(), progressbar.OptionSetWidth(30))
}

// Step implements validate.Progress. It is safe for concurrent use, and ignores errors of the
// terminal.
func (p *progressBar) Step() { _ = p.bar.Add(1) }

func (p *progressBar) finish() {
	if p.bar != nil {
		_ = p.bar.Finish()
	}
}
