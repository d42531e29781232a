# Checks that no committed record follows the positions that MirrorMaker has stored.
set -euo pipefail
bash end-offsets.sh "$1" > ends.txt
kcat -C -b "${!2}" -t "mm2-offsets.$1.internal" -X allow.auto.create.topics=false \
  -e -X fetch.wait.max.ms=1 -q -f '%k%s\n' |
  sed -nE 's/^."MirrorSourceConnector".*"partition":([0-9]+),"topic":"([^"]+)".*"offset":([0-9]+).*/\2:\1:\3/p' |
  awk -F: 'FILENAME != "ends.txt" { position[$1, $2] = $3 + 1; next }
    position[$1, $2] < $3 { printf "%s %s %.0f %s\n", $1, $2, position[$1, $2], $3 }' - ends.txt > behind.txt
complete=true
while read -r topic partition position end; do
  # The remaining offsets may be only deleted records, aborted records and transaction markers.
  stable=$(kcat -Q -b "${!1}" -t "$topic:$partition:-1")
  next=$(kcat -C -b "${!1}" -t "$topic" -p "$partition" -o "$position" -X auto.offset.reset=earliest -c 1 -e -q -f %o)
  if [ -n "$next" ]; then
    echo "$topic:$partition is $((end - next)) offsets behind"; complete=false
  elif [ "${stable##* }" -lt "$end" ]; then
    echo "$topic:$partition has an open transaction"; complete=false
  fi
done < behind.txt
$complete && echo 'caught up'
