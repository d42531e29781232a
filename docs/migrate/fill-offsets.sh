# Gives each group a valid offset in all partitions of its topics: its offset in the target, or else the earliest.
set -euo pipefail
bash end-offsets.sh "$2" | tr : ' ' > partitions.txt
kafka-consumer-groups.sh --bootstrap-server "${!1}" --describe --all-groups > source.txt
kafka-consumer-groups.sh --bootstrap-server "${!2}" --describe --all-groups > target.txt
# The tool can print an error and still exit with status 0.
if grep '^Error' source.txt target.txt; then exit 1; fi
awk 'FILENAME == "partitions.txt" { count[$1]++ }
  FILENAME == "target.txt" && $4 ~ /^[0-9]+$/ { offset[$1, $2, $3] = $4 }
  FILENAME == "source.txt" && $3 ~ /^[0-9]+$/ && !seen[$1, $2]++ {
    for (p = 0; p < count[$2]; p++) printf "%s,%s,%d,%.0f\n", $1, $2, p, offset[$1, $2, p]
  }' partitions.txt target.txt source.txt > offsets.csv
if [ -s offsets.csv ]; then
  # The log has harmless stack traces from the detection of the file's format.
  kafka-consumer-groups.sh --bootstrap-server "${!2}" --reset-offsets --from-file offsets.csv --execute \
    $(cut -d, -f1 offsets.csv | sort -u | sed 's/^/--group /') 2> reset.log || echo 'Error: see reset.log'
fi | tee reset.txt
! grep -q '^Error' reset.txt
