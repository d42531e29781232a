// The settings of a stream, and the dialogs that create, change and delete a stream.

import { exact, request, streamPath } from "./api.js";
import { confirmDeletion, field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, time } from "./format.js";
import { properties, streamHref, table, topicHref } from "./parts.js";

const BOOLEAN = ["false", "true"];

// The settings by their names in the HTTP API. A fixed setting cannot be changed after the stream is created.
// Zero means unlimited, except with literalZero.
const SETTINGS = {
  retentionAge: { label: "Retention age", help: "Older records are deleted. For example 7d; 0s is unlimited." },
  retentionSize: { label: "Retention size", help: "The oldest records beyond this size are deleted. For example 10GiB; 0B is unlimited." },
  retentionUnread: { label: "Keep unread records", help: "Whether retention keeps records that a consumer has not read.", options: BOOLEAN },
  retentionUnreadSize: { label: "Unread size limit", help: "The size beyond which unread records are deleted too; 0B is unlimited." },
  compact: { label: "Key compaction", help: "Whether older records of the same key are removed. Records then need keys, and readers must accept holes. Turning it on removes the retention limits that you do not change at the same time.", options: BOOLEAN },
  compactionLagMin: { label: "Minimum compaction lag", help: "Younger segments are not compacted.", literalZero: true },
  compactionLagMax: { label: "Maximum compaction lag", help: "An uncompacted segment of this age starts a pass; 0s is unlimited." },
  compactionDirtyRatio: { label: "Dirty ratio", help: "The share of uncompacted bytes that starts a pass, from 0 to 1." },
  tombstoneRetention: { label: "Tombstone retention", help: "How long a tombstone outlives the older values of its key.", literalZero: true },
  archive: { label: "Archive", help: "Whether closed segments are copied to the archive of the namespace.", options: BOOLEAN },
  keepLocal: { label: "Local age limit", help: "Older segments leave the bookies once they are in the archive. For example 1d, or forever.", literalZero: true },
  keepLocalSize: { label: "Local size limit", help: "The oldest segments beyond this size leave the bookies once they are in the archive. For example 10GiB, or unlimited.", literalZero: true },
  exposureMax: { label: "Maximum exposure", help: "How long a record may stay outside the archive. For example 5m, or unlimited.", literalZero: true },
  replication: { label: "Replication", help: "Ensemble size, write quorum and ack quorum of new segments." },
  codec: { label: "Compression", help: "The compression of record batches.", options: ["NONE", "LZ4", "ZSTD"] },
  segmentSize: { label: "Segment size", help: "The size at which a new segment starts." },
  segmentAge: { label: "Segment age", help: "The age at which a new segment starts." },
  recordSize: { label: "Maximum record size", help: "Larger records are rejected." },
  batchSize: { label: "Maximum batch size", help: "Larger appends are rejected." },
  digest: { label: "Checksum", help: "The checksum of ledger entries.", options: ["CRC32C", "CRC32", "HMAC", "DUMMY"] },
  fenceRequired: { label: "Fencing token required", help: "Whether every append must have a fencing token.", options: BOOLEAN },
  txidMode: { label: "Transaction ids", help: "The source of transaction ids. Fixed at creation.", fixed: true },
  eventTimes: { label: "Event times", help: "Whether records may have event times and null header values. Fixed at creation.", fixed: true },
  initialOffset: { label: "Initial offset", help: "The offset of the first record. Fixed at creation.", fixed: true },
};

export const isUnlimited = (limit) => /^0[sB]$/.test(limit);

const displayed = (settings, key) => String(key === "initialOffset" ? exact(settings, key) : settings[key]);

/** Renders the settings of a stream. Calls refresh() after the user has changed them. */
export const settingsTab = (stream, refresh) => [
  properties(["Stream id", h("code", null, stream.id)], ["Created", time(stream.created)], ["Writer", stream.owner || "none"]),
  stream.compaction && compactionStatus(stream.compaction),
  stream.archive && archiveStatus(stream.archive),
  h("div.toolbar", null, h("button", { onclick: () => editSettings(stream, refresh) }, "Edit settings"), h("button.danger", { onclick: () => deleteStream(stream) }, "Delete stream"), configsLink(stream)),
  table(
    "Settings",
    [{ title: "Setting" }, { title: "Value" }, { title: "Description" }],
    Object.entries(SETTINGS).map(([key, { label, help, literalZero }]) => ({ key, cells: [label, !literalZero && isUnlimited(stream.settings[key]) ? "unlimited" : h("code", null, displayed(stream.settings, key)), h("span.quiet", null, help)] })),
  ),
];

// A topic with one partition is listed as a stream, so this link is the way to its configs.
const configsLink = ({ name, topic = name }) => /^[\w.-]+$/.test(topic) && h("a", { href: topicHref(topic, "settings") }, "Kafka topic configs");

const compactionStatus = (status) =>
  properties(
    ["Compacted before offset", String(exact(status, "cleanOffset"))],
    ["Uncompacted closed segments", bytes(status.uncompactedBytes)],
    status.requested && ["Requested pass", `${status.passPercent}% complete`],
    status.failure && ["Last pass failed", status.failure],
  );

const archiveStatus = (status) =>
  properties(
    ["Archived before offset", String(exact(status, "copiedOffset"))],
    ["On the bookies from offset", String(exact(status, "localOffset"))],
    ["In the archive", bytes(status.copiedBytes)],
    ["Only in the archive", bytes(status.evictedBytes)],
    ["Closed segments without a copy", bytes(status.uncopiedBytes)],
    status.failure && ["Archiving failed", status.failure],
  );

function editSettings(stream, refresh) {
  const editable = Object.entries(SETTINGS).filter(([, setting]) => !setting.fixed);
  openDialog({
    heading: `Settings of ${stream.name}`,
    fields: () => [
      h("p", null, "Key compaction and a lower retention limit delete records permanently. An open writer applies the changes within seconds."),
      h("div.columns", null, editable.map(([key, { label, help, options }]) => field(key, label, { help, options, value: displayed(stream.settings, key), required: true }))),
    ],
    action: "Save",
    async submit(values) {
      // Only changed settings are sent, so that another user's concurrent change of other settings is kept.
      const changes = Object.entries(values)
        .filter(([key, value]) => value.trim() !== displayed(stream.settings, key))
        .map(([key, value]) => [key, SETTINGS[key].options === BOOLEAN ? value === "true" : value.trim()]);
      if (changes.length > 0) await request(streamPath(stream), { method: "PATCH", body: Object.fromEntries(changes) });
      refresh();
    },
  });
}

export const createStream = () =>
  openDialog({
    heading: "Create a stream",
    fields: () => [
      // A browser would resolve the names "." and ".." as relative paths before the server could reject them.
      field("name", "Name", { required: true, pattern: "[^.].*", title: "A name must not start with a dot." }),
      ["retentionAge", "retentionSize", "replication"].map((key) => field(key, SETTINGS[key].label, { help: SETTINGS[key].help, placeholder: "default of the namespace" })),
    ],
    action: "Create",
    async submit({ name, ...settings }) {
      const entered = Object.entries(settings).map(([key, value]) => [key, value.trim()]).filter(([, value]) => value);
      await request(streamPath({ name }), { method: "PUT", body: Object.fromEntries(entered) });
      location.hash = streamHref(name);
    },
  });

const deleteStream = (stream) =>
  confirmDeletion("stream", stream.name, "This permanently deletes all records and cursors of the stream, and stops its writer.", async () => {
    await request(streamPath(stream), { method: "DELETE" });
    location.hash = "#/streams";
  });
