// The records tab of a stream or topic: the controls of its browser, the table of records, and the append dialog.

import { exact, request, streamPath } from "./api.js";
import { field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, count, localTime, plural } from "./format.js";
import { emptyState, errorMessage, streamHref } from "./parts.js";
import { byteLength, decode, formats, preview, valueView, whole } from "./values.js";

const TYPING_DELAY_MILLIS = 250;

let typingTimer;

const columns = (browser) => [...(browser.partitioned ? ["Partition"] : []), "Offset", "Time", "Key", "Value", "Size"];

// Only the records of a topic have a partition and a stream of their own.
const rowKey = (record) => `${record.partition === undefined ? "" : `${record.partition}/`}${exact(record, "offset")}`;
const streamName = (browser, record) => record.stream ?? browser.stream.name;

export const recordsTab = (browser) => [
  controls(browser),
  h("div.toolbar", null, h("p.quiet.position", null, browser.partitioned ? topicPosition(browser) : position(browser)), paging(browser)),
  browser.failure && errorMessage(browser.failure),
  browser.omitted?.size > 0 && omittedNotice(browser.omitted),
  browser.records.length > 0 ? recordTable(browser) : !browser.failure && emptyState(noRecords(browser)),
];

function controls(browser) {
  const onSubmit = (seek) => (event) => {
    event.preventDefault();
    seek(new FormData(event.target).get("position"));
  };
  const onFilter = ({ target }) => {
    clearTimeout(typingTimer);
    // The input is detached if the user has left the tab in the meantime.
    typingTimer = setTimeout(() => target.isConnected && browser.setFilter(target.value), TYPING_DELAY_MILLIS);
  };
  const seekForm = (label, attributes, seek) =>
    h("form.group", { onsubmit: onSubmit(seek) }, h("input", { name: "position", required: true, "aria-label": label, ...attributes }), h("button", { "aria-label": `Go to ${label.toLowerCase()}` }, "Go"));
  return h(
    "div.line.controls",
    null,
    browser.live ? h("button.live", { onclick: () => browser.stop() }, "Pause") : h("button", { onclick: () => browser.follow() }, "Live tail"),
    h("button", { onclick: () => browser.oldest() }, "Oldest"),
    !browser.partitioned && seekForm("Offset", { placeholder: "Offset", inputmode: "numeric", pattern: "[0-9]+", size: 10, autocomplete: "off" }, (text) => browser.seekOffset(text)),
    seekForm("Time", { type: "datetime-local", step: 1 }, (text) => browser.seekTime(new Date(text).getTime())),
    h("input.filter", { type: "search", "aria-label": "Filter records", placeholder: "Filter by key, value or header", oninput: onFilter, autocomplete: "off", spellcheck: "false" }),
  );
}

function position({ busy, live, filter, records, start, end, skipped, newestFirst }) {
  if (busy) return "Reading…";
  const range = `offsets ${start} to ${end - 1n}`;
  const shown = end <= start ? "" : filter ? `${count(records.length)} matching in ${range}. ` : `Showing ${range}, ${newestFirst ? "newest" : "oldest"} first. `;
  return `${live ? "Live. " : ""}${shown}${skipped > 0n ? `Skipped ${count(skipped)} records to keep up with the stream.` : ""}`;
}

function topicPosition({ busy, live, filter, records, searched, newestFirst }) {
  if (busy) return "Reading…";
  const shown = filter ? `${count(records.length)} matching in ${plural(searched, "record")}.` : `Showing ${plural(searched, "record")} across partitions, ${newestFirst ? "newest" : "oldest"} first.`;
  return `${live ? "Live. " : ""}${searched > 0 ? shown : ""}`;
}

function omittedNotice(omitted) {
  const first = Math.min(...omitted.keys());
  return errorMessage({ message: `Records of ${plural(omitted.size, "partition")} may be missing. Partition ${first}: ${omitted.get(first)}` });
}

const paging = (browser) =>
  h("div.line", null, h("button", { disabled: !browser.hasOlder, onclick: () => browser.older() }, "Older"), h("button", { disabled: browser.live, onclick: () => browser.newer() }, "Newer"));

function noRecords({ busy, live, filter, searched }) {
  if (busy) return "Loading…";
  if (filter && searched > 0) return `No record in this range contains “${filter}”. Use Older or Newer to continue the search.`;
  return live ? "No records yet. New records appear here as they are appended." : "There are no records at or after this position.";
}

function recordTable(browser) {
  const records = browser.newestFirst ? browser.records.toReversed() : browser.records;
  return h(
    "table.records",
    { "data-key": "records", "aria-label": "Records", "aria-busy": String(browser.busy) },
    h("thead", null, h("tr", null, columns(browser).map((name) => h(name === "Size" ? "th.number" : "th", { scope: "col", "data-title": name }, name)))),
    h("tbody", null, records.map((record) => rows(browser, record))),
  );
}

const hasKey = (record) => record.key !== undefined || record.keyBase64 !== undefined;

function rows(browser, record) {
  const offset = exact(record, "offset");
  const key = rowKey(record);
  const titles = columns(browser);
  const display = browser.expanded.get(key);
  // The button's click also reaches the row. A click that ends a text selection does not toggle the row.
  const onClick = (event) => (event.target.matches("button") || getSelection().isCollapsed) && browser.toggle(key);
  const cells = [
    ...(browser.partitioned ? [record.partition] : []),
    h("button.expand", { "aria-expanded": String(Boolean(display)) }, String(offset)),
    h("time", { datetime: new Date(record.timestamp).toISOString() }, localTime(record.timestamp)),
    h("code.key", null, hasKey(record) && preview(record.key, record.keyBase64)),
    h("code.value", null, record.value === null ? h("span.word", null, "tombstone") : preview(record.text, record.value)),
    record.value === null ? "–" : bytes(byteLength(record.value)),
  ];
  return [
    h("tr.record", { "data-key": key, onclick: (event) => void onClick(event) }, cells.map((cell, i) => h(titles[i] === "Size" ? "td.number" : "td", { "data-title": titles[i] }, h("div", null, cell)))),
    display && h("tr.details", { "data-key": `${key} details` }, h("td", { colspan: titles.length }, h("div.panes", null, valuePane(browser, record, display), metadataPane(browser, record)))),
  ];
}

function valuePane(browser, record, { format, showAll = false }) {
  if (record.value === null) return h("p", null, "This record is a tombstone: it has no value.");
  const key = rowKey(record);
  const selected = format ?? formats(record)[0];
  const view = valueView(record, selected, showAll);
  // Comparing a large value with the page on every redraw would be slow, so the content is replaced only on a change.
  const paint = (pre) => {
    if (pre.view !== view) pre.replaceChildren(...view.nodes);
    pre.view = view;
  };
  return h(
    "div",
    null,
    h(
      "div.toolbar",
      null,
      h("div.group", { role: "group", "aria-label": "Format" }, formats(record).map((each) => h("button", { "aria-pressed": String(each === selected), onclick: () => browser.setDisplay(key, { format: each }) }, each))),
      h("button", { onclick: () => download(streamName(browser, record), record) }, "Download"),
    ),
    h(selected === "Hex" ? "pre" : "pre.wrapped", { tabindex: 0, paint }),
    view.cut && h("p.line", null, h("span.quiet", null, `This is the start of ${bytes(byteLength(record.value))}.`), h("button", { onclick: () => browser.setDisplay(key, { showAll: true }) }, "Show all")),
  );
}

/** An application can set an event time beyond the range of Date, which is then shown as a number. */
const eventTime = (record) => new Date(record.eventTime).toJSON() ?? `${exact(record, "eventTime")} ms`;

function metadataPane(browser, record) {
  const offset = exact(record, "offset");
  const entry = (name, value) => [h("dt", null, name), h("dd", null, value)];
  return h(
    "div",
    null,
    h(
      "dl.pairs",
      null,
      entry("Offset", h("a", { href: streamHref(streamName(browser, record), "records", offset), title: "Link to this record" }, String(offset))),
      entry("Time (UTC)", new Date(record.timestamp).toISOString()),
      record.eventTime !== undefined && entry("Event time (UTC)", eventTime(record)),
      record.txid !== undefined && entry("Transaction id", String(exact(record, "txid"))),
      entry("Key", hasKey(record) ? h("code", null, whole(record.key, record.keyBase64)) : "none"),
    ),
    record.headers?.length > 0 && [
      h("h3", null, "Headers"),
      h("dl.pairs.headers", null, record.headers.map((header) => entry(h("code", null, whole(header.name, header.nameBase64)), header.value === null ? h("span.quiet", null, "null") : h("code", null, whole(header.value, header.valueBase64 ?? ""))))),
    ],
  );
}

/** Saves the value unchanged. The media type prevents the browser from displaying it as a page. */
function download(name, record) {
  const url = URL.createObjectURL(new Blob([decode(record.value)], { type: "application/octet-stream" }));
  h("a", { href: url, download: `${name}-${exact(record, "offset")}.bin` }).click();
  URL.revokeObjectURL(url);
}

/** Opens the dialog that appends one text record, and calls onAppended() after the append. */
export const appendRecord = (stream, onAppended) =>
  openDialog({
    heading: `Append a record to ${stream.name}`,
    fields: () => [field("key", "Key", { placeholder: "optional" }), field("text", "Value", { tag: "textarea", rows: 6, required: true })],
    action: "Append",
    submit: ({ key, text }) => request(streamPath(stream, "/records"), { method: "POST", body: { records: [{ text, ...(key && { key }) }] } }).then(onAppended),
  });
