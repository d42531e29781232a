# Checks that the target has the partitions and records of the source. It ignores offsets, order and duplicates.
set -euo pipefail
export LC_ALL=C
bash end-offsets.sh "$1" > source.txt
bash end-offsets.sh "$2" > target.txt
diff <(cut -d: -f1,2 source.txt) <(cut -d: -f1,2 target.txt)
records() {
  # Without a count, kcat may never reach the end of a busy partition.
  kcat -C -b "$1" -t "$topic" -p "$partition" -c $(($2 + 1)) -e -X fetch.wait.max.ms=1 -q \
    -f '%T %h %K %k %S %s\n' | sort -u -T .
}
complete=true
while IFS=: read -r topic partition source_end _ _ target_end; do
  records "${!1}" "$source_end" > records.txt
  missing=$(records "${!2}" "$target_end" | comm -23 records.txt - | wc -l)
  echo "$topic:$partition: $missing missing"
  [ "$missing" -eq 0 ] || complete=false
done < <(paste -d: source.txt target.txt)
$complete
