# A starter policy. Pass this file to Helm with -f, and to sluice validate with --policies.
policies:
  - name: teams
    match:
      namespaces: ["team-*"]
    help: ask the platform team for an exception
    # A namespace cannot contain a dot, so no team can name another team's topic.
    topicName: '{namespace}\..+'
    replicas: {min: 3}
    partitions: {max: 48}
    config:
      retention.ms: {min: 1h, max: 30d}
    budget: {partitions: 500}

  - name: recommendations
    match:
      namespaces: ["team-*"]
    action: warn
    labels:
      owner: {}
    config:
      min.insync.replicas: {min: 2}
      max.message.bytes: {max: 5MiB}
