// The page of one Kafka topic. Its path is NAME/TAB, or NAME/consumers/GROUP.

import { request, topicPath } from "./api.js";
import { groupOffsets, topicConsumers } from "./consumers.js";
import { DetailPage, commonFigures } from "./detail-page.js";
import { h } from "./dom.js";
import { bytes, count, plural, rate } from "./format.js";
import { emptyState, errorMessage, figures, lag, pageHeader, streamLink, table, topicHref } from "./parts.js";
import { recordsTab } from "./records.js";
import { badges } from "./streams.js";
import { whenLoaded } from "./token.js";
import { TopicBrowser } from "./topic-browser.js";
import { configsTab } from "./topic-settings.js";

// The DetailPage, while this page is open.
let selected;

export const title = ([name]) => `Topic ${name}`;

export function open(changed, [name, tab = "records", group]) {
  const withConfigs = tab === "settings";
  if (selected?.name !== name || selected.group !== group || (selected.tab === "settings") !== withConfigs) {
    close();
    selected = new DetailPage(name, (signal) => load(name, group, withConfigs, signal), () => onLoaded(changed));
    selected.group = group;
  }
  selected.selectTab(tab);
  onLoaded(changed);
}

export function close() {
  selected?.close();
  selected = undefined;
}

async function load(name, group, withConfigs, signal) {
  const details = await request(topicPath({ name }, group ? `?${new URLSearchParams({ group })}` : ""), { signal });
  if (!withConfigs) return details;
  return request(topicPath({ name }, "/configs"), { signal }).then((configs) => ({ ...details, configs }), (configsFailure) => ({ ...details, configsFailure }));
}

const refresh = () => void selected?.source.refresh();

function onLoaded(changed) {
  const { data } = selected.source;
  const id = data?.topic.status?.id;
  selected.keepBrowser(id, () => new TopicBrowser(data.partitions, changed));
  selected.browser?.update(data.partitions);
  changed();
}

export function view() {
  const { name, source } = selected;
  return [
    pageHeader(name, { parent: ["#/streams", "Streams"], badge: source.data && badges(source.data.topic) }),
    whenLoaded(source, (data) =>
      data.topic.status
        ? [summary(data), ...tabs(data)]
        : emptyState(data.topic.problem ? `This topic cannot be read: ${data.topic.problem}` : "Loading…")),
  ];
}

const summary = ({ topic: { status, recordsPerSecond }, partitions }) =>
  figures(
    ["Records", count(status.records), `in ${plural(partitions.length, "partition")}`],
    ["Size", bytes(status.bytes), "of one replica"],
    ...commonFigures(status, recordsPerSecond),
  );

const tabs = (data) =>
  selected.tabs("topic", topicHref, {
    records: () => recordsTab(selected.browser),
    partitions: () => partitionsTab(data),
    consumers: () => (selected.group ? groupOffsets(data, selected.group, refresh) : topicConsumers(data, refresh)),
    settings: () => (data.configs ? configsTab(data.configs, refresh) : errorMessage(data.configsFailure)),
  });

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
