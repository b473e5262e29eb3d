# Beside Strimzi: Sluice validates resources, and manages topics and reassignments for each Kafka that opts in.
# The operator cannot write pods or PVCs, and reads only its own Secret and the Secrets listed below.
#
# Add the `volumes` controller to restart pods when their templated volumes change. The operator can then
# change and delete pods and change StrimziPodSets, in all namespaces.
controllers: [topic, rebalance]

# List each Secret that an annotation on a Kafka refers to:
# topics:
#   credentials:
#     secrets: [{namespace: kafka, name: sluice}]

# Do not add permissions to the built-in view, edit and admin roles.
rbac:
  aggregateTo: []
