version: "2"
run:
  # With an empty build cache, the linter first compiles all dependencies, which is slow on two cores.
  timeout: 45m
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - cyclop
    - depguard
    - errcheck
    - errname
    - errorlint
    - forbidigo
    - funlen
    - gocritic
    - govet
    - importas
    - ineffassign
    - misspell
    - nilerr
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
  settings:
    cyclop:
      max-complexity: 20
    errcheck:
      # Printing progress to a terminal that is gone is no reason to stop.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    funlen:
      lines: 80
      statements: -1
    forbidigo:
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a condition with a bound, or inject the clock
    importas:
      alias:
        - {pkg: github.com/sluice-kafka/sluice/api/v1, alias: apiv1}
        # Only beside another package named kafka.
        - {pkg: github.com/sluice-kafka/sluice/internal/kafka, alias: kafkaclient}
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: var-naming
        - name: error-strings
        - name: unused-parameter
        - name: context-as-argument
        - name: early-return
    depguard:
      rules:
        # The API types are what everything else stands on.
        api:
          list-mode: strict
          files: ["**/api/v1/*.go", "!$test"]
          allow:
            - $gostd
            - k8s.io/apimachinery
            - k8s.io/api/core/v1
            - k8s.io/apiextensions-apiserver/pkg/apis/apiextensions
        # Decisions are pure: they see values, never a client or the clock.
        pure:
          files:
            - "**/internal/**/*.go"
            - "!**/controllers/**"
            - "!**/internal/kafka/*.go"
            - "!**/internal/kafka/security/**"
            - "!**/internal/kafka/transport/**"
            - "!**/internal/cruisecontrol/*.go"
            - "!**/internal/kube/crds/install.go"
            - "!**/internal/kube/crds/strimzi_check.go"
            - "!**/internal/cli/livecluster/**"
            - "!**/internal/operator/options/**"
            - "!**/internal/operator/metrics/**"
            - "!**/internal/kube/deletionhold/**"
            - "!**/internal/kube/events/**"
            - "!**/internal/kube/labelled/**"
            - "!**/internal/kube/perobject/**"
            - "!**/internal/kube/podsets/**"
            - "!**/internal/kube/reach/**"
            - "!**/internal/kube/served/**"
            - "!**/internal/kube/tunnel/**"
            - "!**/internal/kube/brokerhosts/**"
            - "!$test"
          deny:
            - {pkg: github.com/twmb/franz-go, desc: only internal/kafka knows franz-go}
            - {pkg: k8s.io/client-go, desc: decisions are pure and use no client}
            - {pkg: sigs.k8s.io/controller-runtime, desc: decisions are pure and use no client}
            - {pkg: net/http, desc: decisions are pure and use no client}
            - {pkg: github.com/sluice-kafka/sluice/internal/kafka$, desc: decisions are pure and use no client}
            - {pkg: github.com/sluice-kafka/sluice/internal/kafka/security, desc: decisions are pure and use no client}
            - {pkg: github.com/sluice-kafka/sluice/internal/kafka/transport, desc: decisions are pure and use no client}
            - {pkg: github.com/sluice-kafka/sluice/controllers, desc: controllers stand above internal}
            - {pkg: github.com/sluice-kafka/sluice/webhooks, desc: webhooks stand above internal}
        # The folders of internal, in their order: each imports itself, words, and some of those after it.
        layer-rulesdoc:
          list-mode: lax
          files: ["**/internal/rulesdoc/**", "!$test"]
          deny: &layers [{pkg: github.com/sluice-kafka/sluice/internal/, desc: CONTRIBUTING.md has the order of the folders}]
          allow:
            - github.com/sluice-kafka/sluice/internal/rulesdoc
            - github.com/sluice-kafka/sluice/internal/cli
            - github.com/sluice-kafka/sluice/internal/validation
            - github.com/sluice-kafka/sluice/internal/topic
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/words
        layer-cli:
          list-mode: lax
          files: ["**/internal/cli/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/cli
            - github.com/sluice-kafka/sluice/internal/validation
            - github.com/sluice-kafka/sluice/internal/kube
            - github.com/sluice-kafka/sluice/internal/topic
            - github.com/sluice-kafka/sluice/internal/rebalance
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-operator:
          list-mode: lax
          files: ["**/internal/operator/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/operator
            - github.com/sluice-kafka/sluice/internal/topic
            - github.com/sluice-kafka/sluice/internal/rebalance
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/words
        layer-validation:
          list-mode: lax
          files: ["**/internal/validation/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/validation
            - github.com/sluice-kafka/sluice/internal/topic
            - github.com/sluice-kafka/sluice/internal/rebalance
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/volumes
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/words
        layer-kube:
          list-mode: lax
          files: ["**/internal/kube/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/kube
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/cruisecontrol
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-topic:
          list-mode: lax
          files: ["**/internal/topic/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/topic
            - github.com/sluice-kafka/sluice/internal/rebalance
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-rebalance:
          list-mode: lax
          files: ["**/internal/rebalance/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/rebalance
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/cruisecontrol
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-cluster:
          list-mode: lax
          files: ["**/internal/cluster/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/cluster
            - github.com/sluice-kafka/sluice/internal/volumes
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/tlskeys
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-volumes:
          list-mode: lax
          files: ["**/internal/volumes/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/volumes
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-kafka:
          list-mode: lax
          files: ["**/internal/kafka/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/kafka
            - github.com/sluice-kafka/sluice/internal/tlskeys
            - github.com/sluice-kafka/sluice/internal/words
        layer-cruisecontrol:
          list-mode: lax
          files: ["**/internal/cruisecontrol/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/cruisecontrol
            - github.com/sluice-kafka/sluice/internal/words
        layer-tlskeys:
          list-mode: lax
          files: ["**/internal/tlskeys/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/tlskeys
            - github.com/sluice-kafka/sluice/internal/words
        layer-conditions:
          list-mode: lax
          files: ["**/internal/conditions/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/conditions
            - github.com/sluice-kafka/sluice/internal/words
        layer-words:
          list-mode: lax
          files: ["**/internal/words/**", "!$test"]
          deny: *layers
          allow:
            - github.com/sluice-kafka/sluice/internal/words
        kafka:
          files: ["**/internal/kafka/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/api, desc: the Kafka client knows nothing of Kubernetes}
            - {pkg: github.com/sluice-kafka/sluice/controllers, desc: controllers stand above internal}
            - {pkg: github.com/sluice-kafka/sluice/webhooks, desc: webhooks stand above internal}
            - {pkg: k8s.io, desc: the Kafka client knows nothing of Kubernetes}
        franz-go:
          files: ["**/*.go", "!**/internal/kafka/**", "!**/test/**", "!$test"]
          deny:
            - {pkg: github.com/twmb/franz-go, desc: only internal/kafka knows franz-go}
        webhooks:
          files: ["**/webhooks/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers, desc: webhooks and controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/internal/kafka$, desc: admission never dials Kafka}
            - {pkg: github.com/sluice-kafka/sluice/internal/kafka/transport, desc: admission never dials Kafka}
            - {pkg: github.com/twmb/franz-go, desc: admission never dials Kafka}
        controllers:
          files: ["**/controllers/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/webhooks, desc: webhooks and controllers meet in the API}
        controller-topic:
          files: ["**/controllers/topic/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers/cluster, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/rebalance, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/standalone, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/volumes, desc: controllers meet in the API}
        controller-standalone:
          files: ["**/controllers/standalone/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers/cluster, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/rebalance, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/topic, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/volumes, desc: controllers meet in the API}
        controller-cluster:
          files: ["**/controllers/cluster/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers/rebalance, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/topic, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/volumes, desc: controllers meet in the API}
        controller-rebalance:
          files: ["**/controllers/rebalance/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers/cluster, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/standalone, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/topic, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/volumes, desc: controllers meet in the API}
        controller-volumes:
          files: ["**/controllers/volumes/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers/cluster, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/rebalance, desc: controllers meet in the API}
            - {pkg: github.com/sluice-kafka/sluice/controllers/topic, desc: controllers meet in the API}
        certs:
          files: ["**/certs/**"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/controllers, desc: certificates stand alone}
            - {pkg: github.com/sluice-kafka/sluice/webhooks, desc: certificates stand alone}
        product:
          files: ["**/*.go", "!**/test/**", "!$test"]
          deny:
            - {pkg: github.com/sluice-kafka/sluice/test, desc: the product never imports its tests}
  exclusions:
    generated: strict
    rules:
      - path: _test\.go
        linters: [funlen, cyclop, unparam]
formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes: [github.com/sluice-kafka/sluice]
