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

	"github.com/sluice-kafka/sluice/test/suite"
)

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
	Stage            string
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
	calls := callSet{known: map[Call]bool{}}
	err := cp.readAuditLog(func(e auditEvent) {
		if !slices.ContainsFunc(cp.unaudited, e.during) {
			calls.add(e)
		}
	})
	return calls.list, err
}

// CallsBetween returns one Call for each request in a period, including repeated ones; it needs ControlPlaneOptions.Audit. A
// request that is not for a resource has its path as the Resource.
func (cp *ControlPlane) CallsBetween(from, to time.Time) (calls []Call, err error) {
	err = cp.readAuditLog(func(e auditEvent) {
		// A watch is logged when it starts and when it ends.
		isEndOfWatch := e.Verb == "watch" && e.Stage != "ResponseStarted"
		if call, ofChart := e.call(); ofChart && !isEndOfWatch && e.during(period{from, to}) {
			if call.Resource == "" {
				call.Resource, _, _ = strings.Cut(e.RequestURI, "?")
			}
			calls = append(calls, call)
		}
	})
	return calls, err
}

func (cp *ControlPlane) readAuditLog(visit func(auditEvent)) error {
	log, err := os.Open(cp.auditLog)
	if err != nil {
		return fmt.Errorf("reading the audit log: %w", err)
	}
	defer func() { _ = log.Close() }()
	for d := json.NewDecoder(log); ; {
		var e auditEvent
		// The API server may be writing the last line.
		if err := d.Decode(&e); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("reading %s: %w", cp.auditLog, err)
		}
		visit(e)
	}
}

// call returns the request, and whether one of the chart's ServiceAccounts has made it.
func (e auditEvent) call() (_ Call, ofChart bool) {
	account, ofChart := strings.CutPrefix(e.User.Username, "system:serviceaccount:"+Namespace+":")
	o := e.ObjectRef
	return Call{
		Account: account, Verb: e.Verb, Group: o.APIGroup, Resource: strings.TrimSuffix(o.Resource+"/"+o.Subresource, "/"),
		Namespace: o.Namespace, Name: o.Name, Forbidden: e.Annotations["authorization.k8s.io/decision"] == "forbid",
	}, ofChart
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
	call, ofChart := e.call()
	if !ofChart {
		s.uninstalled = e.Verb == "delete"
		return
	}
	if call.Resource == "" || s.uninstalled && call.Account == "sluice" {
		return
	}
	for _, verb := range e.verbs() {
		call.Verb = verb
		if !s.known[call] {
			s.known[call] = true
			s.list = append(s.list, call)
		}
	}
}

func (cp *ControlPlane) saveCalls() error {
	dir := os.Getenv(suite.EnvCalls)
	if dir == "" || cp.auditLog == "" {
		return nil
	}
	calls, err := cp.Calls()
	if err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, "*.json")
	if err != nil {
		return fmt.Errorf("saving the calls in $%s: %w", suite.EnvCalls, err)
	}
	return errors.Join(json.NewEncoder(file).Encode(calls), file.Close())
}
