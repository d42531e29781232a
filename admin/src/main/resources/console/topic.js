// The page of one Kafka topic. Its path is NAME/TAB, or NAME/consumers/GROUP.

import { poll, request } from "./api.js";
import { groupOffsets, topicConsumers } from "./consumers.js";
import { h } from "./dom.js";
import { bytes, capitalize, count, plural, rate } from "./format.js";
import { emptyState, figures, lag, pageHeader, streamLink, table, topicHref } from "./parts.js";
import { recordsTab } from "./records.js";
import { badges, retention } from "./streams.js";
import { whenLoaded } from "./token.js";
import { TopicBrowser } from "./topic-browser.js";

const TABS = ["records", "partitions", "consumers"];

// The displayed topic: its name, its source from poll(), and the record browser while the records tab is open.
let selected;

export const title = ([name]) => `Topic ${name}`;

export function open(changed, [name, tab = "records", group]) {
  if (selected?.name !== name || selected.group !== group) {
    close();
    const path = `/api/v2/topics/${encodeURIComponent(name)}${group ? `?${new URLSearchParams({ group })}` : ""}`;
    selected = { name, group, source: poll((signal) => request(path, { signal }), () => onLoaded(changed)) };
  }
  closeBrowser();
  selected.tab = tab;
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

/** Keeps the record browser on the current topic, which may have been deleted or created again. */
function onLoaded(changed) {
  const { data } = selected.source;
  const id = data?.topic.status?.id;
  if (selected.browser?.id !== id) closeBrowser();
  if (selected.browser) selected.browser.update(data.partitions);
  else if (id && selected.tab === "records") selected.browser = new TopicBrowser(id, data.partitions, changed);
  changed();
}

export function view() {
  const { name, source, tab } = selected;
  return [
    pageHeader(name, { parent: ["#/streams", "Streams"], badge: source.data && badges(source.data.topic) }),
    whenLoaded(source, (data) =>
      data.topic.status
        ? [
            summary(data),
            h("nav.tabs", { "data-key": "tabs", "aria-label": "Sections of the topic" }, TABS.map((each) => h("a", { href: topicHref(name, each), "aria-current": each === tab && "page" }, capitalize(each)))),
            h("div.page", { "data-key": `tab ${tab}` }, content(data)),
          ]
        : emptyState(data.topic.problem ? `This topic cannot be read: ${data.topic.problem}` : "Loading…")),
  ];
}

const summary = ({ topic: { status, recordsPerSecond }, partitions }) =>
  figures(
    ["Records", count(status.records), `in ${plural(partitions.length, "partition")}`],
    ["Size", bytes(status.bytes), "of one replica"],
    ["Append rate", rate(recordsPerSecond), "records per second"],
    ["Largest lag", status.consumers > 0 ? count(status.lag) : "–", plural(status.consumers, "consumer")],
    ["Retention", retention(status), `replication ${status.replication}`],
  );

function content(data) {
  switch (selected.tab) {
    case "records":
      return recordsTab(selected.browser);
    case "partitions":
      return partitionsTab(data);
    case "consumers":
      return selected.group ? groupOffsets(data, selected.group) : topicConsumers(data);
    default:
      return emptyState("This section does not exist.");
  }
}

const partitionsTab = ({ partitions }) => [
  h("p.quiet", null, "Each partition is a stream. Open it for its charts, segments and settings, or to go to an offset."),
  table(
    "Partitions",
    ["Partition", "Stream", "First offset", "Next offset", "Records", "Size", "Records/s", "Largest lag"].map((heading) => ({ title: heading, number: heading !== "Stream" })),
    partitions.map(({ partition, stream, stream: { name, status, recordsPerSecond }, head = "–", tail = "–" }) => ({
      key: name,
      cells: [partition, [streamLink(name), badges(stream)], head, tail, count(status?.records), bytes(status?.bytes), rate(recordsPerSecond), status?.consumers > 0 ? lag(status.lag) : "–"],
    })),
  ),
];
