// The records tab of a stream: the controls of its RecordBrowser, the table of records, and the append dialog.

import { exact, request, streamPath } from "./api.js";
import { field, openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, count, localTime } from "./format.js";
import { emptyState, errorMessage, streamHref } from "./parts.js";
import { byteLength, decode, formats, preview, valueView, whole } from "./values.js";

const COLUMNS = ["Offset", "Time", "Key", "Value", "Size"];
const TYPING_DELAY_MILLIS = 250;

let typingTimer;

export const recordsTab = (browser) => [
  controls(browser),
  h("div.toolbar", null, h("p.quiet.position", null, position(browser)), paging(browser)),
  browser.failure && errorMessage(browser.failure),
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
    seekForm("Offset", { placeholder: "Offset", inputmode: "numeric", pattern: "[0-9]+", size: 10, autocomplete: "off" }, (text) => browser.seekOffset(text)),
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

const paging = (browser) =>
  h("div.line", null, h("button", { disabled: browser.start <= browser.head, onclick: () => browser.older() }, "Older"), h("button", { disabled: browser.live, onclick: () => browser.newer() }, "Newer"));

function noRecords({ busy, live, filter, start, end }) {
  if (busy) return "Loading…";
  if (filter && end > start) return `No record in this range contains “${filter}”. Use Older or Newer to continue the search.`;
  return live ? "No records yet. New records appear here as they are appended." : "There are no records at or after this position.";
}

function recordTable(browser) {
  const records = browser.newestFirst ? browser.records.toReversed() : browser.records;
  return h(
    "table.records",
    { "data-key": "records", "aria-label": "Records", "aria-busy": String(browser.busy) },
    h("thead", null, h("tr", null, COLUMNS.map((name) => h(name === "Size" ? "th.number" : "th", { scope: "col" }, name)))),
    h("tbody", null, records.map((record) => rows(browser, record))),
  );
}

const hasKey = (record) => record.key !== undefined || record.keyBase64 !== undefined;

function rows(browser, record) {
  const offset = exact(record, "offset");
  const display = browser.expanded.get(offset);
  // The button's click also reaches the row. A click that ends a text selection does not toggle the row.
  const onClick = (event) => (event.target.matches("button") || getSelection().isCollapsed) && browser.toggle(offset);
  const cells = [
    h("button.expand", { "aria-expanded": String(Boolean(display)) }, String(offset)),
    h("time", { datetime: new Date(record.timestamp).toISOString() }, localTime(record.timestamp)),
    h("code.key", null, hasKey(record) && preview(record.key, record.keyBase64)),
    h("code.value", null, record.value === null ? h("span.word", null, "tombstone") : preview(record.text, record.value)),
    record.value === null ? "–" : bytes(byteLength(record.value)),
  ];
  return [
    h("tr.record", { "data-key": String(offset), onclick: (event) => void onClick(event) }, cells.map((cell, i) => h(COLUMNS[i] === "Size" ? "td.number" : "td", { "data-title": COLUMNS[i] }, h("div", null, cell)))),
    display && h("tr.details", { "data-key": `${offset} details` }, h("td", { colspan: COLUMNS.length }, h("div.panes", null, valuePane(browser, record, display), metadataPane(browser, record)))),
  ];
}

function valuePane(browser, record, { format, showAll = false }) {
  if (record.value === null) return h("p", null, "This record is a tombstone: it has no value.");
  const offset = exact(record, "offset");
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
      h("div.group", { role: "group", "aria-label": "Format" }, formats(record).map((each) => h("button", { "aria-pressed": String(each === selected), onclick: () => browser.setDisplay(offset, { format: each }) }, each))),
      h("button", { onclick: () => download(browser.stream, record) }, "Download"),
    ),
    h(selected === "Hex" ? "pre" : "pre.wrapped", { tabindex: 0, paint }),
    view.cut && h("p.line", null, h("span.quiet", null, `This is the start of ${bytes(byteLength(record.value))}.`), h("button", { onclick: () => browser.setDisplay(offset, { showAll: true }) }, "Show all")),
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
      entry("Offset", h("a", { href: streamHref(browser.stream.name, "records", offset), title: "Link to this record" }, String(offset))),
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
function download(stream, record) {
  const url = URL.createObjectURL(new Blob([decode(record.value)], { type: "application/octet-stream" }));
  h("a", { href: url, download: `${stream.name}-${exact(record, "offset")}.bin` }).click();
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
