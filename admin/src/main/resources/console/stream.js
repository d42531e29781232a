// The page of one stream. Its path is NAME/TAB, or NAME/records/OFFSET.

import { exact, request, streamPath } from "./api.js";
import { chart, charts } from "./charts.js";
import { consumersTab } from "./consumers.js";
import { DetailPage, commonFigures } from "./detail-page.js";
import { h } from "./dom.js";
import { bytes, count, plural } from "./format.js";
import { emptyState, errorMessage, figures, ledgerLink, pageHeader, stateBadge, streamHref, table, topicHref } from "./parts.js";
import { RecordBrowser } from "./record-browser.js";
import { max } from "./record-page.js";
import { appendRecord, recordsTab } from "./records.js";
import { isUnlimited, settingsTab } from "./settings.js";
import { whenLoaded } from "./token.js";

const SEGMENTS_MAX = 200;

// The DetailPage, while this page is open.
let selected;

export const title = ([name]) => `Stream ${name}`;

export function open(changed, [name, tab = "records", offset]) {
  if (selected?.name !== name) {
    close();
    selected = new DetailPage(name, (signal) => load(name, signal), () => onLoaded(changed));
  }
  selected.selectTab(tab);
  selected.offset = offset;
  onLoaded(changed);
}

export function close() {
  selected?.close();
  selected = undefined;
}

async function load(name, signal) {
  const stream = await request(streamPath({ name }), { signal });
  // Records and settings stay usable if only the size or the consumers cannot be read.
  return request(`/api/v2/streams/${stream.id}`, { signal }).then((details) => ({ stream, details }), (detailsFailure) => ({ stream, detailsFailure }));
}

function onLoaded(changed) {
  const stream = selected.source.data?.stream;
  selected.keepBrowser(stream?.id, () => new RecordBrowser(stream, selected.offset, changed));
  changed();
}

export function view() {
  const { name, source } = selected;
  const stream = source.data?.stream;
  return [
    pageHeader(name, {
      parent: stream?.topic ? [topicHref(stream.topic, "partitions"), `Topic ${stream.topic}`] : ["#/streams", "Streams"],
      badge: [stream?.topic && h("span.word", null, `partition ${stream.partition}`), stream?.compaction && h("span.word", null, "compacted"), archiveBadge(stream), lossBadge(stream), stream?.sealed && h("span.word", null, "sealed")],
      actions: stream && !stream.sealed && h("button", { onclick: () => appendRecord(stream, onAppended) }, "Append record"),
    }),
    whenLoaded(source, (data) => [
      expiryWarning(data.stream),
      data.details ? summary(stream, data.details.stream) : errorMessage(data.detailsFailure),
      ...tabs(data),
    ]),
  ];
}

const expiryWarning = ({ name, settings }) =>
  settings.compact &&
  !(isUnlimited(settings.retentionAge) && isUnlimited(settings.retentionSize)) &&
  h("p.banner.warning", { "data-key": "expiry" }, "This stream is compacted, but its retention also deletes the newest record of a key. To keep all keys, ", h("a", { href: streamHref(name, "settings") }, "remove the retention limits"), ".");

function archiveBadge(stream) {
  const status = stream?.archive;
  if (status?.failure) return h("a.word", { href: streamHref(stream.name, "settings"), title: status.failure }, "archiving fails");
  return status && (stream.settings.archive || status.copiedBytes > 0) && h("span.word", null, "archived");
}

function onAppended() {
  selected?.source.refresh();
  selected?.browser?.follow();
}

const recordsLabel = (stream) => (stream.compaction ? "Records, at most" : "Records");

const isAccepted = (segment) => segment.state === "LOSS_ACCEPTED";

const acceptedOffsets = ({ ledgers }, head) => ledgers.filter(isAccepted).reduce((sum, each) => sum + max(head, exact(each, "to")) - max(head, exact(each, "from")), 0n);

const lossBadge = (stream) =>
  stream && acceptedOffsets(stream, exact(stream, "head")) > 0n && h("a.word.warning", { href: streamHref(stream.name, "segments"), title: "Records are lost, and readers that accept holes skip them." }, "loss accepted");

function summary(stream, { status, recordsPerSecond }) {
  const [head, tail] = [exact(stream, "head"), exact(stream, "tail")];
  return figures(
    [recordsLabel(stream), count(tail - head - acceptedOffsets(stream, head)), tail > head ? `offsets ${head} to ${tail - 1n}` : `next offset ${tail}`],
    ["Size", bytes(status.bytes), `in ${plural(stream.segments, "segment")}`],
    ...commonFigures(status, recordsPerSecond),
  );
}

function tabs({ stream, details }) {
  const refresh = () => void selected?.source.refresh();
  return selected.tabs("stream", streamHref, {
    records: () => recordsTab(selected.browser),
    consumers: () => details && consumersTab(stream, details, refresh),
    charts: () => details && history(details),
    segments: () => segments(stream, details),
    settings: () => settingsTab(stream, refresh),
  });
}

const history = ({ history: samples, stream: { status } }) =>
  charts(
    { samples, time: status.time },
    chart("Append rate", "records per second", "number", ["recordsPerSecond", "Records/s"]),
    chart("Consumer lag", "records, slowest consumer", "number", ["lag", "Records"]),
    chart("Size", "of one replica", "bytes", ["bytes", "Size"]),
  );

function segments(stream, details) {
  const { name, ledgers } = stream;
  if (ledgers.length === 0) return emptyState("No segments yet. The first append creates the first segment.");
  const first = (segment) => (segment.from === undefined ? "–" : h("a", { href: streamHref(name, "records", exact(segment, "from")) }, String(exact(segment, "from"))));
  const closedBytes = ledgers.reduce((sum, segment) => sum + (segment.bytes ?? 0), 0);
  const extent = (segment) => {
    // The segment that is being written ends at the tail, and has the rest of the stream's size.
    const open = segment.to === undefined;
    if (segment.from === undefined || (open && segment.state !== "OPEN")) return ["–", "–", "–"];
    const end = open ? exact(stream, "tail") : exact(segment, "to");
    const records = end - exact(segment, "from");
    return [records > 0n ? String(end - 1n) : "–", count(isAccepted(segment) ? 0n : records), bytes(open ? details && Math.max(0, details.stream.status.bytes - closedBytes) : segment.bytes)];
  };
  return [
    h("p.quiet", null, `Each segment is stored in one ledger${stream.archive ? ", in the archive, or in both" : ""}. ${ledgers.length > SEGMENTS_MAX ? `The newest ${SEGMENTS_MAX} of ${count(ledgers.length)} are shown.` : "The newest segment comes first."}`),
    table(
      "Segments",
      [{ title: "Ledger", number: true }, { title: "State" }, { title: "First offset", number: true }, { title: "Last offset", number: true }, { title: recordsLabel(stream), number: true }, { title: "Size", number: true }],
      ledgers.slice(-SEGMENTS_MAX).toReversed().map((each) => ({ key: `${each.ledger} ${each.fromString ?? each.from}`, cells: [each.ledger < 0 ? (isAccepted(each) ? "–" : "archive") : ledgerLink(exact(each, "ledger")), stateBadge(each.state), first(each), ...extent(each)] })),
    ),
  ];
}
