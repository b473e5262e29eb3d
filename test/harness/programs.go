package harness

import "github.com/sluice-kafka/sluice/test/programs"

// The package programs is separate so that the demo can use it before client-go is compiled. Tests need only this package.

// Names of the programs that the tests run beside Sluice.
const (
	Etcd                  = programs.Etcd
	KubeAPIServer         = programs.KubeAPIServer
	KubeControllerManager = programs.KubeControllerManager
	Kubectl               = programs.Kubectl
	HelmCommand           = programs.HelmCommand
	CertManager           = programs.CertManager
	NodeAgent             = programs.NodeAgent
	FluxApply             = programs.FluxApply
)

// The package programs describes these functions.
var (
	Programs = programs.Programs
	Program  = programs.Program
	Helm3    = programs.Helm3
	Root     = programs.Root
	CacheDir = programs.CacheDir
	Step     = programs.Step
)
