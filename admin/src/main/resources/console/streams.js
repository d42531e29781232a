// The stream pages of a proxy's console: the list of streams, and the detail page of one stream with a live tail, an
// append form and its segments.

import { events, request } from "./api.js";
import { h } from "./dom.js";
import { bytes, count, time } from "./format.js";
import { properties, errorMessage, ledgerLink, emptyState, stateBadge, table } from "./parts.js";

const ROOT = "/v1/streams";
const PAGE_SIZE = 100;
// The live tail starts with the last TAIL_RECORDS_INITIAL records and keeps at most TAIL_RECORDS_MAX.
const TAIL_RECORDS_MAX = 200;
const TAIL_RECORDS_INITIAL = 20;
const RECONNECT_DELAY_MILLIS = 2000;

const page = { prefix: "", previousPages: [], after: "", response: undefined, failure: undefined };
const selected = { name: undefined };

export const title = (name) => (name === undefined ? "Streams" : `Stream ${name}`);

const path = (name) => `${ROOT}/${encodeURIComponent(name)}`;

export async function open(changed, name) {
  if (name === undefined) return readNames(changed);
  Object.assign(selected, { name, info: undefined, failure: undefined, records: [], ended: undefined, tailError: undefined, paused: false, appendStatus: undefined, abortController: new AbortController() });
  await describe(changed);
  if (selected.name === name && selected.info) follow(name, changed);
}

export function close() {
  selected.abortController?.abort();
  selected.name = undefined;
}

// ---- the list of streams

async function readNames(changed) {
  try {
    const query = new URLSearchParams({ prefix: page.prefix, after: page.after, limit: PAGE_SIZE });
    Object.assign(page, { response: await request(`${ROOT}?${query}`), failure: undefined });
  } catch (failure) {
    Object.assign(page, { response: undefined, failure });
  }
  changed();
}

export function view(state, name, changed) {
  return name === undefined ? list(changed) : details(name, changed);
}

function list(changed) {
  const goToPage = (after, previousPages) => () => {
    Object.assign(page, { after, previousPages });
    readNames(changed);
  };
  const find = (event) => {
    event.preventDefault();
    Object.assign(page, { prefix: new FormData(event.target).get("prefix"), after: "", previousPages: [] });
    readNames(changed);
  };
  const names = page.response?.streams ?? [];
  return [
    h("h1", null, "Streams"),
    h("form.line", { onsubmit: find }, h("label", { for: "prefix" }, "Name prefix"), h("input", { id: "prefix", name: "prefix", autocomplete: "off", spellcheck: "false" }), h("button", null, "Filter")),
    page.failure ? errorMessage(page.failure) : !page.response ? emptyState("Loading…") : names.length === 0 ? emptyState(page.prefix ? `No stream name starts with “${page.prefix}”.` : "There are no streams yet. Create a stream with: daybook stream create NAME") : [
      h("ul.names", { "aria-label": "Streams" }, names.map((each) => h("li", { "data-key": each.name }, h("a", { href: `#/streams/${encodeURIComponent(each.name)}` }, each.name)))),
      (page.response.next || page.previousPages.length > 0) && h("p.pages", null, h("button", { disabled: page.previousPages.length === 0, onclick: goToPage(page.previousPages.at(-1), page.previousPages.slice(0, -1)) }, "Previous"), h("button", { disabled: !page.response.next, onclick: goToPage(page.response.next, [...page.previousPages, page.after]) }, "Next")),
    ],
  ];
}

// ---- the detail page

async function describe(changed) {
  const { name } = selected;
  try {
    const info = await request(path(name));
    if (selected.name === name) Object.assign(selected, { info, failure: undefined });
  } catch (failure) {
    // During an outage, keep showing the data that was already loaded.
    if (selected.name === name && (!selected.info || failure.status === 404)) selected.failure = failure;
  }
  changed();
}

/** Tails the stream until the user leaves the page, and reconnects after failures. */
async function follow(name, changed) {
  const { signal } = selected.abortController;
  let next = Math.max(selected.info.head, selected.info.tail - TAIL_RECORDS_INITIAL);
  const onEvent = (event, data) => {
    if (event === "position") return;
    if (event === "open") selected.tailError = undefined;
    if (event === "end") selected.ended = "The stream is sealed. No more records can be appended.";
    if (event === "failure") selected.tailError = data.detail;
    if (event === "message") {
      next = data.offset + 1;
      selected.info.tail = Math.max(selected.info.tail, next);
      if (selected.paused) return;
      selected.records.push(data);
      if (selected.records.length > TAIL_RECORDS_MAX) selected.records.splice(0, selected.records.length - TAIL_RECORDS_MAX);
    }
    changed();
  };
  while (!signal.aborted && !selected.ended && !selected.failure) {
    try {
      await events(`${path(name)}/records?from=${next}`, signal, onEvent);
    } catch (failure) {
      if (signal.aborted || failure.status === 401) return;
      selected.tailError = failure.message;
    }
    if (signal.aborted || selected.ended) return;
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_DELAY_MILLIS));
    if (signal.aborted) return;
    await describe(changed);
    // The stream may have been truncated in the meantime.
    next = Math.max(next, selected.info?.head ?? 0);
  }
}

function details(name, changed) {
  // The first frame is drawn before open() has selected the stream.
  const { info, failure } = selected.name === name ? selected : {};
  return [
    h("p", null, h("a", { href: "#/streams" }, "All streams")),
    h("h1", null, `Stream ${name}`),
    failure ? errorMessage(failure) : !info ? emptyState("Loading…") : [
      properties(
        ["State", info.sealed ? stateBadge("CLOSED") : stateBadge("OPEN")],
        ["Readable records", `${count(info.tail - info.head)}, from offset ${count(info.head)}`],
        ["Created", time(info.created)],
        ["Owner", info.owner ?? "none"],
      ),
      h("h2", null, "Newest records"),
      records(changed),
      !info.sealed && appendForm(changed),
      h("h2", null, "Segments"),
      segments(info.ledgers ?? []),
    ],
  ];
}

function records(changed) {
  const pause = () => {
    selected.paused = !selected.paused;
    changed();
  };
  return [
    selected.records.length === 0
      ? emptyState(selected.ended ?? selected.tailError ?? "No records yet. New records appear here as they are appended.")
      : h(
          "div.tail",
          { tabindex: 0, role: "log", "aria-label": "Newest records", "aria-live": "off" },
          h("ol", null, selected.records.toReversed().map((record) =>
            h("li", { "data-key": String(record.offset) }, h("span.offset", null, count(record.offset)), h("span.when", null, time(record.timestamp)), h("span.value", null, record.key !== undefined && h("b", null, `${record.key} `), value(record))))),
        ),
    selected.records.length > 0 && h("p", null, h("button", { onclick: pause, "aria-pressed": String(selected.paused) }, selected.paused ? "Resume" : "Pause"), (selected.ended ?? selected.tailError) && h("span.quiet", null, ` ${selected.ended ?? selected.tailError}`)),
  ];
}

function value(record) {
  if (record.value === null) return h("i", null, "tombstone");
  return record.text ?? h("i", null, `${bytes(Math.floor((record.value.length * 3) / 4))} of binary data`);
}

function appendForm(changed) {
  const append = async (event) => {
    event.preventDefault();
    const form = event.target;
    const text = new FormData(form).get("text");
    const options = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ records: [{ text }] }) };
    try {
      const done = await request(`${path(selected.name)}/records`, options);
      selected.appendStatus = h("span", null, `Appended at offset ${count(done.firstOffset)}.`);
      form.reset();
    } catch (failure) {
      selected.appendStatus = h("span.failed", null, failure.message);
    }
    changed();
  };
  return h("form.append", { onsubmit: append }, h("label", { for: "text" }, "Append a record"), h("textarea", { id: "text", name: "text", rows: 2, required: true, spellcheck: "false" }), h("p", null, h("button", null, "Append"), " ", h("span", { role: "status" }, selected.appendStatus?.cloneNode(true))));
}

function segments(ledgers) {
  if (ledgers.length === 0) return emptyState("No segments yet. The first append creates the first segment.");
  return table(
    "Segments",
    [{ title: "Ledger", number: true }, { title: "State" }, { title: "First offset", number: true }, { title: "Last offset", number: true }, { title: "Size", number: true }],
    ledgers.map((each) => ({
      key: String(each.ledger),
      cells: [ledgerLink(each.ledger), stateBadge(each.state), each.from === undefined ? "–" : count(each.from), each.to === undefined ? "–" : count(each.to - 1), each.to === undefined ? "–" : bytes(each.bytes)],
    })),
  );
}
