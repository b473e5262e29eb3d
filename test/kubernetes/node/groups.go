//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

const groupsRoot = "/sys/fs/cgroup"

// maxMemory bounds the control plane and all machines together.
const maxMemory = "8G"

// hierarchies returns the control group of this process in each hierarchy of version 1, by its controllers.
func hierarchies() (map[string]string, error) {
	raw, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	groups := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		if parts := strings.SplitN(strings.TrimSpace(line), ":", 3); len(parts) == 3 && parts[1] != "" {
			groups[parts[1]] = parts[2]
		}
	}
	if groups["memory"] == "" {
		return nil, errors.New("this machine has version 2 of control groups, and the node needs version 1: name a test cluster with CONTEXT and IMAGE")
	}
	return groups, nil
}

func mountOf(controllers string) string {
	return filepath.Join(groupsRoot, strings.TrimPrefix(controllers, "name="))
}

// inGroups calls do while this process is in new groups. The new groups are children of its own groups, whose limits therefore
// still apply.
func inGroups(name string, do func() error) (err error) {
	groups, err := hierarchies()
	if err != nil {
		return err
	}
	for controllers, own := range groups {
		parent := filepath.Join(mountOf(controllers), own)
		group := filepath.Join(parent, name)
		if err := os.Mkdir(group, 0o755); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, enter(parent), removeGroup(group)) }()
		if err := errors.Join(limit(group, controllers), enter(group)); err != nil {
			return err
		}
	}
	return do()
}

func limit(group, controllers string) error {
	switch controllers {
	case "memory":
		return os.WriteFile(filepath.Join(group, "memory.limit_in_bytes"), []byte(maxMemory), 0)
	case "cpuset": // a new group has no processors
		for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
			inherited, err := os.ReadFile(filepath.Join(filepath.Dir(group), file))
			if err == nil {
				err = os.WriteFile(filepath.Join(group, file), inherited, 0)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func enter(group string) error {
	return os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte("0"), 0)
}

// removeGroup waits for the kernel to end the processes in a group and below it.
func removeGroup(group string) error {
	var last error
	err := wait.PollUntilContextTimeout(context.Background(), 200*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		var folders []string
		last = filepath.WalkDir(group, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				folders = append(folders, path)
			}
			return err
		})
		for _, folder := range slices.Backward(folders) {
			last = errors.Join(last, os.Remove(folder))
		}
		return last == nil, nil
	})
	if err != nil {
		return fmt.Errorf("removing the control group %s: %w", group, last)
	}
	return nil
}
