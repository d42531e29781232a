# Prints the end offsets of all partitions, or fails. The tool omits an unavailable partition and still exits with status 0.
set -euo pipefail
if ! ends=$(kafka-get-offsets.sh --bootstrap-server "${!1}" --topic "$topics" 2> ends.log) ||
  [ -z "$ends" ] || grep -q 'Skip getting offsets' ends.log; then
  echo "Error: cannot get all end offsets of $1" | cat ends.log - >&2
  exit 1
fi
echo "$ends"
