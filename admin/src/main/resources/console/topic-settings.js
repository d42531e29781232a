// The configs of a Kafka topic, and the dialogs that create and configure a topic.

import { request, topicPath } from "./api.js";
import { field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { table, topicHref } from "./parts.js";

const HELP = {
  "cleanup.policy": "delete applies the retention, and compact removes older records of the same key. Both: compact,delete.",
  "compression.type": "producer, uncompressed, gzip, snappy, lz4 or zstd.",
  "delete.retention.ms": "How long a tombstone outlives the older values of its key.",
  "local.retention.bytes": "The size beyond which archived segments leave the bookies; -2 follows retention.bytes.",
  "local.retention.ms": "The age at which archived segments leave the bookies; -2 follows retention.ms.",
  "max.compaction.lag.ms": "An uncompacted segment of this age starts a pass.",
  "max.message.bytes": "Larger records are rejected.",
  "message.timestamp.type": "CreateTime or LogAppendTime.",
  "min.cleanable.dirty.ratio": "The share of uncompacted bytes that starts a pass, from 0 to 1.",
  "min.compaction.lag.ms": "Younger segments are not compacted.",
  "remote.storage.enable": "Whether closed segments are copied to the archive of the namespace.",
  "retention.bytes": "The oldest records beyond this size of a partition are deleted, if the cleanup policy has delete; -1 is unlimited.",
  "retention.ms": "Older records are deleted, if the cleanup policy has delete; -1 is unlimited.",
  "segment.bytes": "The size at which a new segment starts.",
  "segment.ms": "The age at which a new segment starts.",
};

const help = ({ name, effective }) => (effective ? HELP[name] : "Stored for Kafka's tools; it has no effect.");

const shown = (topic) => topic.configs.filter((config) => config.effective || config.overridden);

/** Renders the configs of a topic. Calls refresh() after the user has changed them. */
export const configsTab = (topic, refresh) => [
  h("div.toolbar", null, h("button", { onclick: () => editConfigs(topic, refresh) }, "Edit settings")),
  table(
    "Settings",
    [{ title: "Config" }, { title: "Value" }, { title: "Source" }, { title: "Description" }],
    shown(topic).map((config) => ({ key: config.name, cells: [config.name, h("code", null, config.value), config.overridden ? "topic" : h("span.quiet", null, "default"), h("span.quiet", null, help(config))] })),
  ),
];

function editConfigs(topic, refresh) {
  const configs = shown(topic);
  const initial = (config) => (config.overridden ? config.value : "");
  openDialog({
    heading: `Settings of ${topic.name}`,
    fields: () => [
      h("p", null, "Compaction and a lower retention limit delete records permanently. The changes apply to all partitions. Clear a field to restore its default."),
      h("div.columns", null, configs.map((config) => field(config.name, config.name, { help: help(config), value: initial(config), placeholder: `default: ${config.defaultValue}` }))),
    ],
    action: "Save",
    async submit(values) {
      // Only changed configs are sent, so that another user's concurrent change of other configs is kept.
      const changes = configs.filter((config) => values[config.name].trim() !== initial(config)).map(({ name }) => [name, values[name].trim() || null]);
      if (changes.length > 0) await request(topicPath(topic, "/configs"), { method: "PATCH", body: Object.fromEntries(changes) });
      refresh();
    },
  });
}

export const createTopic = () =>
  openDialog({
    heading: "Create a Kafka topic",
    fields: () => [
      // A browser would resolve the names "." and ".." as relative paths before the server could reject them.
      field("name", "Name", { required: true, pattern: "[^.\\/][^\\/]*", title: "A name must not start with a dot or contain a slash." }),
      field("partitions", "Partitions", { help: "A topic can grow later, but cannot shrink.", placeholder: "default of the proxy", inputmode: "numeric" }),
      ["cleanup.policy", "retention.ms", "retention.bytes"].map((name) => field(name, name, { help: HELP[name], placeholder: "default of the namespace" })),
    ],
    action: "Create",
    async submit({ name, ...values }) {
      const { partitions, ...configs } = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, value.trim()]).filter(([, value]) => value));
      await request(topicPath({ name }), { method: "PUT", body: { partitions, configs } });
      location.hash = topicHref(name, "settings");
    },
  });
