name: Sluice validate
description: Checks manifests of Kafka topics and clusters, and shows problems in a pull request
branding:
  icon: check-circle
  color: blue
inputs:
  paths:
    description: Files or folders to check, one on each line. Subfolders are read, too
    required: true
  old:
    description: Files or folders with the manifests before the change, one on each line
  rendered:
    description: Set to true if paths and old hold the output of kustomize or Helm, which is not part of the pull request
  exclude:
    description: Files and subfolders to skip, one pattern on each line, written as in .gitignore
  args:
    description: More arguments of sluice validate, one on each line, such as --strict-config
  version:
    description: Release of Sluice, such as 1.2.3. The default is the version of this action
  checksums-sha256:
    description: SHA-256 that checksums.txt of the release must have
  releases-url:
    description: HTTPS URL of a mirror, with a folder such as v1.2.3 for each release
runs:
  using: composite
  steps:
    # Inputs are passed as variables. In the command, the shell would evaluate them.
    - shell: bash
      run: '"$GITHUB_ACTION_PATH/../../../.release/action.sh"'
      env:
        INPUT_PATHS: ${{ inputs.paths }}
        INPUT_OLD: ${{ inputs.old }}
        INPUT_RENDERED: ${{ inputs.rendered }}
        INPUT_EXCLUDE: ${{ inputs.exclude }}
        INPUT_ARGS: ${{ inputs.args }}
        SLUICE_VERSION: ${{ inputs.version }}
        SLUICE_CHECKSUMS_SHA256: ${{ inputs.checksums-sha256 }}
        SLUICE_RELEASES_URL: ${{ inputs.releases-url }}
