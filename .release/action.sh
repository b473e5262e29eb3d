#!/usr/bin/env bash
# The step of the GitHub Action. Each line of an input becomes one argument, and is never evaluated.
set -euo pipefail

args=(validate --recursive --output=github)
add() {
  while IFS=$' \t\r' read -r line; do
    [[ -z $line ]] || args+=("$1$line")
  done <<<"$2"
}
add --filename= "$INPUT_PATHS"
add --old= "$INPUT_OLD"
add --exclude= "$INPUT_EXCLUDE"
add '' "$INPUT_ARGS"

# The runner empties this folder for each job, so an earlier job cannot replace the binary.
export SLUICE_CACHE=$RUNNER_TEMP/sluice
exec "$(dirname "$0")/run-released.sh" "${args[@]}"
