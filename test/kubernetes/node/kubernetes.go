//go:build linux

package main

import (
	"fmt"
	"os"
)

// startRegistry starts the registry from which containerd pulls all images, whatever their names.
func (n *node) startRegistry() {
	n.serve("crane", "registry", "serve", "--address", registryPort)
	n.until("crane", "catalog", registry)
	n.pushImages()
}

func (n *node) startRuntime(m machine) {
	n.write("registries/_default/hosts.toml", "server = %q\n[host.%[1]q]\n", "http://"+controlPlaneIP+registryPort)
	n.write("cni/pods.conflist", `{"name": "pods", "cniVersion": "1.0.0", "plugins": [{"type": "bridge", "bridge": "cni0",
  "isDefaultGateway": true, "hairpinMode": true, "ipam": {"type": "host-local", "subnet": %q}}]}`, m.pods())
	// Root may lack the capability to lower the OOM score of a process.
	n.write("containerd.toml", `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = %q
restrict_oom_score_adj = true
registry.config_path = %q
cni.conf_dir = %q
cni.bin_dir = %q
`, pauseImage, n.path("registries"), n.path("cni"), os.Getenv(envPlugins))
	n.serve("containerd", "--config", "containerd.toml")
}

func (n *node) startControlPlane() {
	n.write("kubeadm.yaml", `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v%s
certificatesDir: %q
encryptionAlgorithm: ECDSA-P256
networking: {serviceSubnet: %s}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: %s}
nodeRegistration: {name: control-plane, criSocket: "unix:///run/containerd/containerd.sock"}
`, kubernetesVersion, n.path("pki"), services, controlPlaneIP)
	n.run("kubeadm", "init", "phase", "certs", "all", "--config", "kubeadm.yaml")
	n.run("kubeadm", "init", "phase", "kubeconfig", "all", "--config", "kubeadm.yaml", "--kubeconfig-dir", n.state)
	n.serve("etcd", "--data-dir", "/run/etcd")
	n.serve("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--advertise-address="+controlPlaneIP, "--service-cluster-ip-range="+services,
		"--enable-aggregator-routing", // it calls the pods of a webhook, because there is no kube-proxy beside it
		"--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement",
		"--client-ca-file=pki/ca.crt", "--tls-cert-file=pki/apiserver.crt", "--tls-private-key-file=pki/apiserver.key",
		"--kubelet-client-certificate=pki/apiserver-kubelet-client.crt", "--kubelet-client-key=pki/apiserver-kubelet-client.key",
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=pki/sa.pub", "--service-account-signing-key-file=pki/sa.key")
	n.until("kubectl", "get", "--raw", "/readyz")
	// For kubectl logs and kubectl exec.
	n.run("kubectl", "create", "clusterrolebinding", "kubelet", "--user=kube-apiserver-kubelet-client", "--clusterrole=system:kubelet-api-admin")
	n.serve("kube-scheduler", "--kubeconfig=scheduler.conf", "--leader-elect=false", "--secure-port=0")
	n.serve("kube-controller-manager", "--kubeconfig=controller-manager.conf", "--leader-elect=false", "--secure-port=0",
		"--use-service-account-credentials", "--root-ca-file=pki/ca.crt", "--service-account-private-key-file=pki/sa.key",
		"--flex-volume-plugin-dir=/var/lib/flex")
	n.run("kubectl", "config", "rename-context", "kubernetes-super-admin@kubernetes", contextName)
	// Answers are kept for as long as in a cluster of kubeadm.
	n.write("Corefile", ". {\n bind %s\n errors\n cache 30\n kubernetes cluster.local in-addr.arpa {\n  ttl 30\n  kubeconfig %s %s\n }\n}\n",
		controlPlaneIP, kubeconfig, contextName)
	n.serve("coredns", "-conf", "Corefile")
	n.until("kubectl", "get", "serviceaccount", "default")
}

// startKubelet starts the kubelet and kube-proxy. The kubelet must not act on how full the host's disk is.
func (n *node) startKubelet(m machine) {
	n.run("kubeadm", "init", "phase", "kubeconfig", "kubelet", "--config", "../kubeadm.yaml", "--node-name", m.name(), "--kubeconfig-dir", n.state)
	n.write("kubelet.yaml", `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDomain: cluster.local
clusterDNS: [%s]
authentication: {x509: {clientCAFile: %q}}
oomScoreAdj: 0
volumePluginDir: /var/lib/flex
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: "0%%"}
`, controlPlaneIP, n.path("../pki/ca.crt"))
	n.serve("kubelet", "--config=kubelet.yaml", "--kubeconfig=kubelet.conf", "--node-ip="+m.ip(), "--node-labels=topology.kubernetes.io/zone=a")
	n.until("kubectl", "wait", "node/"+m.name(), "--for=condition=Ready")
	n.serve("kube-proxy", "--kubeconfig=../"+kubeconfig, "--cluster-cidr="+pods, "--oom-score-adj=0", "--conntrack-max-per-core=0")
}

// The administrator's kubeconfig, and its context.
const (
	kubeconfig  = "super-admin.conf"
	contextName = "sluice-node"
)

// volumes is how many PVCs can be bound on one machine. A volume is used once.
const volumes = 30

// addVolumes adds a default storage class. Its volumes exist on one machine only, and belong to root, as a new disk does.
func (n *node) addVolumes(m machine) {
	n.write("volumes/class.yaml", `apiVersion: storage.k8s.io/v1
kind: StorageClass
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
`)
	for i := range volumes {
		disk := fmt.Sprintf("%s-disk-%d", m.name(), i)
		n.mkdir("lib/disks/" + disk + "/lost+found")
		n.write("volumes/"+disk+".yaml", `apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec:
  local: {path: %q}
  storageClassName: local
  accessModes: [ReadWriteOnce]
  capacity: {storage: 100Gi}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]}}
`, disk, "/var/lib/disks/"+disk, m.name())
	}
	n.run("kubectl", "apply", "--filename", "volumes")
}
