# Admission only: Sluice validates Kafka resources and adds templated volumes to new pods.
# The operator has no permissions for pods or PVCs, and reads only its own Secret.
controllers: []

# Do not add permissions to the built-in view, edit and admin roles.
rbac:
  aggregateTo: []
