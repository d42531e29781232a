// The page of one stream. Its path is NAME/TAB, or NAME/records/OFFSET.

import { exact, poll, request, streamPath } from "./api.js";
import { chart, charts } from "./charts.js";
import { consumersTab } from "./consumers.js";
import { h } from "./dom.js";
import { bytes, capitalize, count, plural, rate } from "./format.js";
import { emptyState, errorMessage, figures, ledgerLink, pageHeader, stateBadge, streamHref, table, topicHref } from "./parts.js";
import { RecordBrowser } from "./record-browser.js";
import { appendRecord, recordsTab } from "./records.js";
import { settingsTab } from "./settings.js";
import { retention } from "./streams.js";
import { whenLoaded } from "./token.js";

const TABS = ["records", "consumers", "charts", "segments", "settings"];
const SEGMENTS_MAX = 200;

// The displayed stream: its name, its source from poll(), and the record browser while the records tab is open.
let selected;

export const title = ([name]) => `Stream ${name}`;

export function open(changed, [name, tab = "records", offset]) {
  if (selected?.name !== name) {
    close();
    selected = { name, source: poll((signal) => load(name, signal), () => onLoaded(changed)) };
  }
  closeBrowser();
  Object.assign(selected, { tab, offset });
  onLoaded(changed);
}

export function close() {
  selected?.source.stop();
  closeBrowser();
  selected = undefined;
}

function closeBrowser() {
  selected?.browser?.stop();
  delete selected?.browser;
}

async function load(name, signal) {
  const stream = await request(streamPath({ name }), { signal });
  // Records and settings stay usable if only the size or the consumers cannot be read.
  return request(`/api/v2/streams/${stream.id}`, { signal }).then((details) => ({ stream, details }), (detailsFailure) => ({ stream, detailsFailure }));
}

/** Keeps the record browser on the current stream, which may have been deleted or created again. */
function onLoaded(changed) {
  const stream = selected.source.data?.stream;
  if (selected.browser?.stream.id !== stream?.id) closeBrowser();
  if (stream && selected.tab === "records") selected.browser ??= new RecordBrowser(stream, selected.offset, changed);
  changed();
}

export function view() {
  const { name, source, tab } = selected;
  const stream = source.data?.stream;
  return [
    pageHeader(name, {
      parent: stream?.topic ? [topicHref(stream.topic, "partitions"), `Topic ${stream.topic}`] : ["#/streams", "Streams"],
      badge: [stream?.topic && h("span.word", null, `partition ${stream.partition}`), stream?.sealed && h("span.word", null, "sealed")],
      actions: stream && !stream.sealed && h("button", { onclick: () => appendRecord(stream, onAppended) }, "Append record"),
    }),
    whenLoaded(source, (data) => [
      data.details ? summary(stream, data.details.stream) : errorMessage(data.detailsFailure),
      h("nav.tabs", { "data-key": "tabs", "aria-label": "Sections of the stream" }, TABS.map((each) => h("a", { href: streamHref(name, each), "aria-current": each === tab && "page" }, capitalize(each)))),
      h("div.page", { "data-key": `tab ${tab}` }, content(data)),
    ]),
  ];
}

function onAppended() {
  selected?.source.refresh();
  selected?.browser?.follow();
}

function summary(stream, { status, recordsPerSecond }) {
  const [head, tail] = [exact(stream, "head"), exact(stream, "tail")];
  return figures(
    ["Records", count(tail - head), tail > head ? `offsets ${head} to ${tail - 1n}` : `next offset ${tail}`],
    ["Size", bytes(status.bytes), `in ${plural(stream.segments, "segment")}`],
    ["Append rate", rate(recordsPerSecond), "records per second"],
    ["Largest lag", status.consumers > 0 ? count(status.lag) : "–", plural(status.consumers, "consumer")],
    ["Retention", retention(status), `replication ${status.replication}`],
  );
}

function content({ stream, details }) {
  const refresh = () => void selected?.source.refresh();
  switch (selected.tab) {
    case "records":
      return recordsTab(selected.browser);
    case "consumers":
      return details && consumersTab(stream, details, refresh);
    case "charts":
      return details && history(details);
    case "segments":
      return segments(stream, details);
    case "settings":
      return settingsTab(stream, refresh);
    default:
      return emptyState("This section does not exist.");
  }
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
    return [records > 0n ? String(end - 1n) : "–", count(records), bytes(open ? details && Math.max(0, details.stream.status.bytes - closedBytes) : segment.bytes)];
  };
  return [
    h("p.quiet", null, `Each segment is stored in one ledger. ${ledgers.length > SEGMENTS_MAX ? `The newest ${SEGMENTS_MAX} of ${count(ledgers.length)} are shown.` : "The newest segment comes first."}`),
    table(
      "Segments",
      [{ title: "Ledger", number: true }, { title: "State" }, { title: "First offset", number: true }, { title: "Last offset", number: true }, { title: "Records", number: true }, { title: "Size", number: true }],
      ledgers.slice(-SEGMENTS_MAX).toReversed().map((each) => ({ key: String(each.ledger), cells: [ledgerLink(exact(each, "ledger")), stateBadge(each.state), first(each), ...extent(each)] })),
    ),
  ];
}
