// The list of streams, which is the start page of a proxy's console. The partitions of a topic share one row.

import { h } from "./dom.js";
import { bytes, count, exactSpan, plural, rate } from "./format.js";
import { Listing, staleNotice } from "./listing.js";
import { emptyState, figures, lag, pageHeader, streamLink, table, topicLink } from "./parts.js";
import { createStream } from "./settings.js";
import { whenLoaded } from "./token.js";
import { createTopic } from "./topic-settings.js";

const listing = new Listing("/api/v2/streams", "name");

export const title = () => "Streams";

export const open = (changed) => listing.open(changed);

export const close = () => listing.close();

export const view = () => [
  pageHeader("Streams", { actions: listing.source.data && [h("button", { onclick: createTopic }, "Create topic"), h("button.primary", { onclick: createStream }, "Create stream")] }),
  whenLoaded(listing.source, (page) => [staleNotice(page), summary(page), listing.toolbar("Filter by name", page.matching), list(page)]),
];

const summary = ({ totals, streams }) =>
  figures(
    ["Streams", count(totals.streams), totals.measured < totals.streams ? `${count(totals.measured)} measured so far` : streams.some((row) => row.partitions) && "including all partitions"],
    ["Size", bytes(totals.bytes), "of one replica"],
    ["Append rate", rate(totals.recordsPerSecond), "records per second"],
    ["Consumer lag", count(totals.lag), `unread records of ${plural(totals.consumers, "consumer")}`],
  );

function list({ streams }) {
  if (streams.length === 0) return emptyState(listing.filter ? `No stream name contains “${listing.filter}”.` : "There are no streams yet. Create one here, or with: daybook stream create NAME");
  const columns = [
    listing.sortable("Name", "name"),
    listing.sortable("Records", "records", true),
    listing.sortable("Size", "bytes", true),
    listing.sortable("Records/s", "rate", true),
    { title: "Retention" },
    { title: "Replication" },
    listing.sortable("Consumers", "consumers", true),
    listing.sortable("Largest lag", "lag", true),
  ];
  return table("Streams", columns, streams.map((stream) => ({ key: stream.name, cells: cells(stream) })));
}

/** Renders the badges that follow the name of a stream or topic. */
export const badges = ({ status, problem, partitions }) =>
  [
    partitions && h("span.word", null, plural(partitions.total, "partition")),
    partitions && partitions.included < partitions.total && h("span.word.warning", null, `${count(partitions.included)} measured so far`),
    status?.sealed && h("span.word", null, "sealed"),
    problem && h("span.word.warning", { title: problem }, "unavailable"),
  ].filter(Boolean).map((badge) => [" ", badge]);

function cells(row) {
  const { name, status, recordsPerSecond, partitions } = row;
  const label = [partitions ? topicLink(name) : streamLink(name), badges(row)];
  if (!status) return [label, ...Array(7).fill("–")];
  return [label, count(status.records), bytes(status.bytes), rate(recordsPerSecond), retention(status), status.replication, count(status.consumers), status.consumers > 0 ? lag(status.lag) : "–"];
}

/** Renders the retention limits of a stream's status. */
export const retention = ({ retentionMillis, retentionBytes }) =>
  [retentionMillis > 0 && exactSpan(retentionMillis), retentionBytes > 0 && bytes(retentionBytes)].filter(Boolean).join(" or ") || h("span.quiet", null, "unlimited");
