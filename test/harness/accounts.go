package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// accountKubeconfig creates a folder and writes a kubeconfig for a service account into it, so that an operator runs with its own
// roles rather than as an administrator. The kubeconfig points at the given address of the API server.
func (cp *ControlPlane) accountKubeconfig(ctx context.Context, dir, namespace, account string, at *rest.Config) (string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	token, err := cp.accountToken(ctx, namespace, account)
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "kubeconfig")
	return path, writeKubeconfig(path, &rest.Config{
		Host:            at.Host,
		TLSClientConfig: rest.TLSClientConfig{CAData: at.CAData},
		BearerToken:     token,
	})
}

func (cp *ControlPlane) accountToken(ctx context.Context, namespace, account string) (string, error) {
	admin, err := kubernetes.NewForConfig(cp.Config)
	if err != nil {
		return "", err
	}
	seconds := int64((24 * time.Hour).Seconds())
	token, err := admin.CoreV1().ServiceAccounts(namespace).CreateToken(ctx, account,
		&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: &seconds}}, createOptions)
	if err != nil {
		return "", fmt.Errorf("asking a token for service account %s: %w", account, err)
	}
	return token.Status.Token, nil
}

// adminToken is the token of an account that has all permissions.
func (cp *ControlPlane) adminToken(ctx context.Context) (string, error) {
	const name = "admin"
	meta := metav1.ObjectMeta{Namespace: Namespace, Name: name}
	for _, o := range []client.Object{
		&corev1.ServiceAccount{ObjectMeta: meta},
		&rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: "harness-" + name},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: Namespace, Name: name}},
		},
	} {
		if err := cp.Client.Create(ctx, o); client.IgnoreAlreadyExists(err) != nil {
			return "", fmt.Errorf("making an account that may ask an operator for everything: %w", err)
		}
	}
	return cp.accountToken(ctx, Namespace, name)
}
