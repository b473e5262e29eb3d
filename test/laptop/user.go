package laptop

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/programs"
)

const (
	roleFile = "examples/command-role.yaml"
	// exampleKafka is the name of the Kafka in roleFile.
	exampleKafka = "my-cluster"
)

// createUser returns the token of a new ServiceAccount that has only the documented Role.
func (l *Laptop) createUser(t *testing.T) string {
	t.Helper()
	accounts := l.admin.CoreV1().ServiceAccounts(l.Kafka.Namespace)
	account, err := accounts.Create(t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{GenerateName: "laptop-"}}, metav1.CreateOptions{})
	must(t, err)
	l.account = account.Name
	l.grant(t, l.documentedRole(t), "portforward")
	token, err := accounts.CreateToken(t.Context(), l.account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	must(t, err)
	return token.Status.Token
}

// documentedRole returns the example's Role with the test's namespace and Secrets.
func (l *Laptop) documentedRole(t *testing.T) *rbacv1.Role {
	t.Helper()
	root, err := programs.Root()
	must(t, err)
	text, err := os.ReadFile(filepath.Join(root, roleFile))
	must(t, err)
	objects, err := harness.DecodeYAML(bytes.NewReader(text))
	must(t, err)
	objects = slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() != "Role" })
	if len(objects) != 1 {
		t.Fatalf("%s has %d Roles, want one", roleFile, len(objects))
	}
	role := &rbacv1.Role{}
	must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, role))
	role.Namespace = l.Kafka.Namespace
	for _, rule := range role.Rules {
		for i, name := range rule.ResourceNames {
			if suffix, isOfKafka := strings.CutPrefix(name, exampleKafka); isOfKafka {
				rule.ResourceNames[i] = l.Kafka.Name + suffix
			} else if l.Secret != "" && slices.Contains(rule.Resources, "secrets") {
				rule.ResourceNames[i] = l.Secret
			}
		}
	}
	return role
}

// allowExec lets the user run `kubectl exec` until the test ends, which the documented Role does not.
func (l *Laptop) allowExec(t *testing.T) {
	t.Helper()
	l.grant(t, &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Name: "laptop-exec"}, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"get"}},
		{APIGroups: []string{""}, Resources: []string{"pods/exec"}, Verbs: []string{"get", "create"}},
	}}, "exec")
}

// grant binds a Role to the user until the test ends. It returns when the API server lets the user create the subresource of pods.
func (l *Laptop) grant(t *testing.T, role *rbacv1.Role, subresource string) {
	t.Helper()
	namespace := l.Kafka.Namespace
	roles, bindings := l.admin.RbacV1().Roles(namespace), l.admin.RbacV1().RoleBindings(namespace)
	_, err := roles.Create(t.Context(), role, metav1.CreateOptions{})
	must(t, err)
	_, err = bindings.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: role.Name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role.Name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: l.account}},
	}, metav1.CreateOptions{})
	must(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		must(t, bindings.Delete(ctx, role.Name, metav1.DeleteOptions{}))
		must(t, roles.Delete(ctx, role.Name, metav1.DeleteOptions{}))
	})
	question := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:               "system:serviceaccount:" + namespace + ":" + l.account,
		ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "create", Resource: "pods", Subresource: subresource},
	}}
	await(t, func(ctx context.Context) error {
		answer, err := l.admin.AuthorizationV1().SubjectAccessReviews().Create(ctx, question, metav1.CreateOptions{})
		if err == nil && !answer.Status.Allowed {
			err = fmt.Errorf("the Role %s does not grant pods/%s", role.Name, subresource)
		}
		return err
	})
}

func (l *Laptop) writeKubeconfig(t *testing.T, server *clientcmdapi.Cluster, token string) {
	t.Helper()
	config := clientcmdapi.NewConfig()
	config.Clusters[Context] = server
	config.AuthInfos[Context] = &clientcmdapi.AuthInfo{Token: token}
	config.Contexts[Context] = &clientcmdapi.Context{Cluster: Context, AuthInfo: Context}
	config.CurrentContext = Context
	must(t, clientcmd.WriteToFile(*config, filepath.Join(l.home, ".kube", "config")))
}

// hasNoCredentialsOnDisk searches the laptop's files for the password and the private key in the user's Secret.
func (l *Laptop) hasNoCredentialsOnDisk(t *testing.T) {
	t.Helper()
	if l.Secret == "" {
		return
	}
	secret, err := l.admin.CoreV1().Secrets(l.Kafka.Namespace).Get(t.Context(), l.Secret, metav1.GetOptions{})
	must(t, err)
	must(t, filepath.WalkDir(l.home, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		for _, key := range []string{"password", "user.key", corev1.TLSPrivateKeyKey} {
			if value := secret.Data[key]; len(value) > 0 && bytes.Contains(content, value) {
				t.Errorf("%s contains %s of the Secret %s", path, key, l.Secret)
			}
		}
		return err
	}))
}
