package harness

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// EnvCalls names a folder in which each control plane with an audit log saves its Calls when it
// stops. test/permissions compares them with the roles of the chart.
const EnvCalls = "SLUICE_CALLS"

// auditPolicy logs the requests of the chart's ServiceAccounts, and when the chart is installed and
// uninstalled.
const auditPolicy = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: Metadata
    userGroups: ["system:serviceaccounts:` + Namespace + `"]
  - level: Metadata
    verbs: [create, patch, delete]
    userGroups: ["system:masters"]
    namespaces: [` + Namespace + `]
    resources: [{group: apps, resources: [deployments]}]
`

// Call is a request of one of the chart's ServiceAccounts, in the terms of RBAC.
type Call struct {
	Account, Verb, Group, Resource, Namespace, Name string
	// Forbidden reports that no role allowed the request.
	Forbidden bool
}

// auditEvent has the fields of an Event of audit.k8s.io that are needed.
type auditEvent struct {
	Verb, RequestURI string
	User             struct{ Username string }
	ObjectRef        struct{ APIGroup, Resource, Subresource, Namespace, Name string }
	ResponseStatus   struct{ Code int }
	Annotations      map[string]string
	StageTimestamp   time.Time
}

// verbs returns the RBAC verbs that the request needs.
func (e auditEvent) verbs() []string {
	switch {
	case e.Verb == "patch" && e.ResponseStatus.Code == http.StatusCreated:
		return []string{"patch", "create"} // server-side apply of a new object
	case e.Verb == "watch" && strings.Contains(e.RequestURI, "sendInitialEvents=true"):
		return []string{"watch", "list"} // client-go lists if the API server is too old for this
	}
	return []string{e.Verb}
}

func (cp *ControlPlane) enableAudit() error {
	policy := filepath.Join(cp.Dir, "audit-policy.yaml")
	cp.auditLog = filepath.Join(cp.Dir, "audit.log")
	cp.env.ControlPlane.GetAPIServer().Configure().
		Set("audit-policy-file", policy).Set("audit-log-path", cp.auditLog).Set("audit-log-maxsize", "10000")
	return os.WriteFile(policy, []byte(auditPolicy), 0o644)
}

// Calls returns the distinct requests so far; it needs ControlPlaneOptions.Audit. The requests of an operator that was
// uninstalled are left out: Helm deletes its roles while it is still stopping.
func (cp *ControlPlane) Calls() ([]Call, error) {
	log, err := os.Open(cp.auditLog)
	if err != nil {
		return nil, fmt.Errorf("reading the audit log: %w", err)
	}
	defer func() { _ = log.Close() }()
	calls := callSet{known: map[Call]bool{}}
	for d := json.NewDecoder(log); ; {
		var e auditEvent
		// The API server may be writing the last line.
		if err := d.Decode(&e); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return calls.list, nil
		} else if err != nil {
			return nil, fmt.Errorf("reading %s: %w", cp.auditLog, err)
		}
		if !slices.ContainsFunc(cp.unaudited, e.during) {
			calls.add(e)
		}
	}
}

type period struct{ from, to time.Time }

func (e auditEvent) during(p period) bool {
	return e.StageTimestamp.After(p.from) && e.StageTimestamp.Before(p.to)
}

// Unaudited leaves the requests during an upgrade that disables controllers out of Calls: Helm
// removes their permissions while the old pods still run them.
func (cp *ControlPlane) Unaudited(upgrade func()) {
	from := time.Now()
	upgrade()
	cp.unaudited = append(cp.unaudited, period{from, time.Now()})
}

type callSet struct {
	list        []Call
	known       map[Call]bool
	uninstalled bool
}

func (s *callSet) add(e auditEvent) {
	account, ofChart := strings.CutPrefix(e.User.Username, "system:serviceaccount:"+Namespace+":")
	if !ofChart {
		s.uninstalled = e.Verb == "delete"
		return
	}
	o := e.ObjectRef
	if o.Resource == "" || s.uninstalled && account == "sluice" {
		return
	}
	for _, verb := range e.verbs() {
		call := Call{
			Account: account, Verb: verb, Group: o.APIGroup, Resource: strings.TrimSuffix(o.Resource+"/"+o.Subresource, "/"),
			Namespace: o.Namespace, Name: o.Name, Forbidden: e.Annotations["authorization.k8s.io/decision"] == "forbid",
		}
		if !s.known[call] {
			s.known[call] = true
			s.list = append(s.list, call)
		}
	}
}

func (cp *ControlPlane) saveCalls() error {
	dir := os.Getenv(EnvCalls)
	if dir == "" || cp.auditLog == "" {
		return nil
	}
	calls, err := cp.Calls()
	if err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, "*.json")
	if err != nil {
		return fmt.Errorf("saving the calls in $%s: %w", EnvCalls, err)
	}
	return errors.Join(json.NewEncoder(file).Encode(calls), file.Close())
}
