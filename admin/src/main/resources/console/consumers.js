// The consumers of all streams, and those of one stream or topic. A consumer is a cursor or a Kafka consumer group.

import { request, streamPath } from "./api.js";
import { confirmDeletion, field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { count, plural, span, time } from "./format.js";
import { resetButton } from "./group-reset.js";
import { Listing, staleNotice } from "./listing.js";
import { emptyState, lag, pageHeader, stateBadge, streamHref, streamLink, table, topicHref, topicLink } from "./parts.js";
import { whenLoaded } from "./token.js";

const NO_CONSUMERS = "No consumers yet. A consumer appears here when it opens a cursor or commits an offset.";

const listing = new Listing("/api/v2/consumers", "-lag");

export const title = () => "Consumers";

export const open = (changed) => listing.open(changed);

export const close = () => listing.close();

export const view = () => [
  pageHeader("Consumers"),
  h("p.quiet", null, "A consumer stores its committed offset in a cursor, or in a Kafka consumer group, which has one row for each topic. Lag is the number of unread records, which are all records of a partition in which a group has not committed. Java and gRPC consumers hold a lease on their cursor while they run; HTTP consumers do not."),
  whenLoaded(listing.source, (page) => [staleNotice(page), groupsNotice(page), listing.toolbar("Filter by consumer or stream", page.matching), list(page.consumers)]),
];

function list(consumers) {
  if (consumers.length === 0) return emptyState(listing.filter ? `No consumer or stream name contains “${listing.filter}”.` : NO_CONSUMERS);
  return consumerTable(consumers, (heading, key, number) => listing.sortable(heading, key, number));
}

const consumerTable = (consumers, column, actions) =>
  table(
    "Consumers",
    [column("Consumer", "name"), column("Stream", "stream"), { title: "State" }, { title: "Committed offset", number: true }, column("Lag", "lag", true), column("Last update", "updated", true), ...(actions ? [{ title: "Actions", number: true }] : [])],
    consumers.map((each) => ({
      key: JSON.stringify([each.stream, each.kind, each.name]),
      cells: [label(each), (each.partitions ? topicLink : streamLink)(each.stream, "consumers"), state(each), each.partitions ? offsetsLink(each) : offsetLink(each), lag(each.lag), updated(each), ...(actions ? [actions(each)] : [])],
    })),
  );

function offsetsLink({ stream, name, uncommitted, partitions: { included, total } }) {
  const committed = included - uncommitted;
  return h("a", { href: topicHref(stream, "consumers", name) }, `in ${committed < total ? `${count(committed)} of ` : ""}${plural(total, "partition")}`);
}

/** Renders the groups of a topic with their total lag, and then the cursors of its partitions. */
export const topicConsumers = (details, refresh) => [
  groupsNotice(details),
  details.consumers.length === 0
    ? emptyState(NO_CONSUMERS)
    : consumerTable(
        details.consumers.toSorted((a, b) => isGroup(b) - isGroup(a)),
        (heading, key, number) => ({ title: heading, number }),
        (each) => isGroup(each) && h("div.line.row-actions", null, resetButton(topicOf(details), each.name, refresh)),
      ),
];

const topicOf = ({ topic }) => ({ name: topic.name, id: topic.status.id });

/** Renders the offset of one group in each partition of a topic. */
export function groupOffsets(details, name, refresh) {
  const total = details.consumers.find((each) => isGroup(each) && each.name === name);
  if (!total) return [groupsNotice(details), emptyState(`The group “${name}” does not consume this topic.`)];
  return [
    groupsNotice(details),
    h("div.line", null, h("h2", null, name), state(total), h("span", null, "Total lag: ", lag(total.lag)), resetButton(topicOf(details), name, refresh)),
    total.uncommitted > 0 && h("p.quiet", null, `The group has not committed in ${plural(total.uncommitted, "partition")}, whose records all count as lag.`),
    table(
      "Offsets",
      ["Partition", "Committed offset", "Next offset", "Lag", "Last update"].map((heading) => ({ title: heading, number: true })),
      details.partitions.map(({ partition, tail = "–", group }) => ({
        key: String(partition),
        cells: group ? [partition, offsetLink(group), tail, lag(group.lag), updated(group)] : [partition, "–", tail, "–", "–"],
      })),
    ),
  ];
}

const isGroup = (consumer) => consumer.kind === "GROUP";

const label = (consumer) => [h("span.name", null, consumer.name), isGroup(consumer) && [" ", h("span.word", null, "Kafka group")]];

const groupsNotice = ({ groupsProblem }) => groupsProblem && h("p.failed", { role: "alert" }, `Kafka consumer groups are missing or show their last known offsets: ${groupsProblem}`);

const state = (consumer) => [
  isGroup(consumer)
    ? h(consumer.members > 0 ? "span.word.ok" : "span.word.plain", null, consumer.members > 0 ? plural(consumer.members, "member") : "no members")
    : h("span", { title: consumer.holder && `Holder: ${consumer.holder}` }, stateBadge(consumer.state)),
  consumer.truncated > 0 && [" ", h("span.word.critical", null, `${count(consumer.truncated)} deleted unread`)],
  consumer.partitions && consumer.partitions.included < consumer.partitions.total && [" ", h("span.word.warning", null, `lag of ${plural(consumer.partitions.included, "partition")} so far`)],
];

const offsetLink = ({ stream, offset }) => (offset === undefined ? h("span.quiet", null, "none") : h("a", { href: streamHref(stream, "records", offset) }, offset));

const updated = (consumer) => (consumer.updated > 0 ? time(consumer.updated) : "–");

/** Renders the consumers of one stream. Calls refresh() after the user has changed one. */
export const consumersTab = (stream, details, refresh) => [groupsNotice(details), streamConsumers(stream, details, refresh)];

function streamConsumers(stream, { stream: { status }, consumers }, refresh) {
  if (consumers.length === 0) return emptyState(NO_CONSUMERS);
  const age = ({ oldestUnread }) => (oldestUnread === undefined ? "–" : `${span((status.time - oldestUnread) / 1000)} old`);
  const actions = (consumer) =>
    isGroup(consumer)
      ? h("div.line.row-actions", null, resetButton({ name: stream.topic ?? stream.name, id: stream.id }, consumer.name, refresh, stream.partition))
      : h("div.line.row-actions", null, h("button", { onclick: () => move(stream, consumer, refresh) }, "Set offset"), h("button.danger", { onclick: () => remove(stream, consumer, refresh) }, "Delete"));
  return table(
    "Consumers",
    [{ title: "Consumer" }, { title: "State" }, { title: "Committed offset", number: true }, { title: "Lag", number: true }, { title: "Oldest unread", number: true }, { title: "Last update", number: true }, { title: "Actions", number: true }],
    // Rows that were sorted by lag would move while the user aims at their buttons.
    consumers
      .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
      .map((each) => ({ key: `${each.kind} ${each.name}`, cells: [label(each), state(each), offsetLink(each), lag(each.lag), age(each), updated(each), actions(each)] })),
  );
}

const cursorPath = (stream, consumer) => streamPath(stream, `/cursors/${encodeURIComponent(consumer.name)}`);

const move = (stream, consumer, refresh) =>
  openDialog({
    heading: `Set the offset of ${consumer.name}`,
    fields: () => [
      h("p", null, "The consumer must be stopped. With a lower offset it reads records again, and with a higher offset it skips records."),
      field("offset", "Next offset to read", { value: consumer.offset, required: true, inputmode: "numeric", pattern: "[0-9]+" }),
    ],
    action: "Set offset",
    submit: ({ offset }) => request(cursorPath(stream, consumer), { method: "PUT", body: { offset, rewind: true } }).then(refresh),
  });

const remove = (stream, consumer, refresh) =>
  confirmDeletion("consumer", consumer.name, "This deletes the cursor with its committed offset. Retention no longer waits for this consumer.", () =>
    request(cursorPath(stream, consumer), { method: "DELETE" }).then(refresh));
