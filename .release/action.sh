#!/usr/bin/env bash
# The step of the GitHub Action. Each line of an input becomes one argument, and is never evaluated.
set -euo pipefail

case $INPUT_RENDERED in
  true) ;;
  false | '') INPUT_RENDERED=false ;;
  *) echo 'sluice: the input rendered must be true or false' >&2; exit 2 ;;
esac

# Before the first source is added, nothing is rendered. Any other empty folder may be a failed checkout.
rendered_nothing() { [[ $INPUT_RENDERED == true && -d $1 && -z $(ls -A -- "$1") ]]; }

args=(validate --recursive --output=github)
add() {
  while IFS=$' \t\r' read -r line; do
    if [[ $1 == --old= ]] && rendered_nothing "$line"; then continue; fi
    [[ -z $line ]] || args+=("$1$line")
  done <<<"$2"
}
add --filename= "$INPUT_PATHS"
add --old= "$INPUT_OLD"
add --exclude= "$INPUT_EXCLUDE"
add '' "$INPUT_ARGS"

# The runner empties this folder for each job, so an earlier job cannot replace the binary.
export SLUICE_CACHE=$RUNNER_TEMP/sluice
output=$(mktemp "$RUNNER_TEMP/sluice.XXXXXX")
trap 'rm -f "$output"' EXIT
code=0
"$(dirname "$0")/run-released.sh" "${args[@]}" >"$output" 2>&1 || code=$?
# In the C locale, awk counts bytes.
LC_ALL=C awk -v code="$code" -v rendered="$INPUT_RENDERED" -f "$(dirname "$0")/action-report.awk" <"$output"
exit "$code"
