name: Prepare Sluice's tests
description: Installs what a shard of this repository's own tests needs on a GitHub runner.
inputs:
  shard:
    description: The shard's arguments for make, such as SUBJECT=strimzi SHARD=1/2.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: 1.26.x
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - name: Prepare the machine
      shell: bash
      run: |
        sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
        sudo apt-get update
        sudo apt-get install --yes tmux tini net-tools
        echo "JAVA_HOME=$JAVA_HOME_21_X64" >> "$GITHUB_ENV"
        mkdir "$RUNNER_TEMP/bin"
        for tool in crane helm; do ln -s "$(make -s "$tool-path" | tail -n 1)" "$RUNNER_TEMP/bin/$tool"; done
        printf '%s\n' "$JAVA_HOME_21_X64/bin" "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
    - name: Unpack Strimzi's images and its chart
      if: contains(inputs.shard, 'strimzi')
      shell: bash
      run: |
        unpack() {
          local variable=$1 strimzi=$2 kafka=$3
          mkdir "$RUNNER_TEMP/$variable"
          cd "$RUNNER_TEMP/$variable"
          crane export "quay.io/strimzi/operator:$strimzi" - | tar -x --strip-components=1 opt/strimzi
          crane export "quay.io/strimzi/kafka:$strimzi-kafka-$kafka" - | tar -x --strip-components=1 opt/kafka
          helm pull oci://quay.io/strimzi-helm/strimzi-kafka-operator --version "$strimzi" --untar
          echo "$variable=$PWD" >> "$GITHUB_ENV"
        }
        unpack STRIMZI_HOME 1.2.0 4.3.1
        unpack OLDER_STRIMZI_HOME 1.1.0 4.3.0
    - name: Install micromamba, which fetches Argo CD and Helm 3
      shell: bash
      run: |
        "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
        ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" "$RUNNER_TEMP/bin/micromamba"
    # The tests' own node needs cgroup v1, which these runners lack.
    - name: Start kind with a registry and cert-manager
      if: contains(inputs.shard, 'kubernetes')
      shell: bash
      run: |
        kind create cluster --name test --wait 5m --config - <<'END'
        apiVersion: kind.x-k8s.io/v1alpha4
        kind: Cluster
        nodes:
          - role: control-plane
            extraPortMappings: [{containerPort: 5000, hostPort: 5000, listenAddress: 127.0.0.1}]
        END
        docker run --detach --network container:test-control-plane registry:3
        helm install cert-manager oci://quay.io/jetstack/charts/cert-manager --namespace cert-manager --create-namespace --wait \
          --version "$(go list -m -f '{{.Version}}' github.com/cert-manager/cert-manager)" --set crds.enabled=true
        printf '%s\n' CONTEXT=kind-test IMAGE=localhost:5000/sluice >> "$GITHUB_ENV"
