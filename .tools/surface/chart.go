package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"sigs.k8s.io/yaml"
)

type schema struct {
	Properties map[string]schema `json:"properties"`
	Items      *schema           `json:"items"`
}

// keyInTemplate finds a label or annotation that an object of the chart has or selects.
var keyInTemplate = regexp.MustCompile(`(?m)^[ -]*(?:key: )?(sluice\.dev/[a-z-]+)(?::|$)`)

// addChart adds the values that the schema allows, with their defaults, and the chart's own labels.
func (n names) addChart(source string) error {
	chart := os.DirFS(filepath.Join(source, "charts", "sluice"))
	var root schema
	var defaults map[string]any
	if err := errors.Join(readYAML(chart, "values.schema.json", &root), readYAML(chart, "values.yaml", &defaults)); err != nil {
		return err
	}
	n.addValues("", root, defaults)
	// Its default is where a release is published, which a fork changes.
	if _, ok := n["value image.repository"]; ok {
		n["value image.repository"] = ""
	}
	return fs.WalkDir(chart, "templates", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(chart, path)
		for _, match := range keyInTemplate.FindAllSubmatch(text, -1) {
			n["annotation "+string(match[1])] = ""
		}
		return err
	})
}

func (n names) addValues(prefix string, s schema, defaults map[string]any) {
	for key, property := range s.Properties {
		path, value := prefix+key, defaults[key]
		if len(property.Properties) > 0 {
			inner, _ := value.(map[string]any)
			n.addValues(path+".", property, inner)
			continue
		}
		n["value "+path] = ""
		if text, err := json.Marshal(value); value != nil && err == nil {
			n["value "+path] = string(text)
		}
		if property.Items != nil {
			n.addValues(path+"[].", *property.Items, nil)
		}
	}
}

func readYAML(dir fs.FS, name string, into any) error {
	raw, err := fs.ReadFile(dir, name)
	if err == nil {
		err = yaml.Unmarshal(raw, into)
	}
	if err != nil {
		return fmt.Errorf("reading the chart's %s: %w", name, err)
	}
	return nil
}
