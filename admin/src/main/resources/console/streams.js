// Streams of a proxy: their names, and one with its segments, its newest records as they come, and a box to append to it.

import { events, request } from "./api.js";
import { h } from "./dom.js";
import { bytes, count, time } from "./format.js";
import { facts, failed, ledgerLink, nothing, stateWord, table } from "./parts.js";

const ROOT = "/v1/streams";
const NAMES = 100; // on a page
const RECORDS = 200; // of the tail that are kept
const BEFORE = 20; // records that the tail begins with
const AGAIN_MILLIS = 2000;

const page = { prefix: "", earlier: [], after: "", answer: undefined, failure: undefined };
const one = { name: undefined };

export const title = (name) => (name === undefined ? "Streams" : `Stream ${name}`);

const path = (name) => `${ROOT}/${encodeURIComponent(name)}`;

export async function open(changed, name) {
  if (name === undefined) return readNames(changed);
  Object.assign(one, { name, info: undefined, failure: undefined, records: [], ended: undefined, trouble: undefined, paused: false, said: undefined, left: new AbortController() });
  await describe(changed);
  if (one.name === name && one.info) follow(name, changed);
}

export function close() {
  one.left?.abort();
  one.name = undefined;
}

// ---- names

async function readNames(changed) {
  try {
    const query = new URLSearchParams({ prefix: page.prefix, after: page.after, limit: NAMES });
    Object.assign(page, { answer: await request(`${ROOT}?${query}`), failure: undefined });
  } catch (failure) {
    Object.assign(page, { answer: undefined, failure });
  }
  changed();
}

export function view(state, name, changed) {
  return name === undefined ? list(changed) : single(name, changed);
}

function list(changed) {
  const turn = (after, earlier) => () => {
    Object.assign(page, { after, earlier });
    readNames(changed);
  };
  const find = (event) => {
    event.preventDefault();
    Object.assign(page, { prefix: new FormData(event.target).get("prefix"), after: "", earlier: [] });
    readNames(changed);
  };
  const names = page.answer?.streams ?? [];
  return [
    h("h1", null, "Streams"),
    h("form.line", { onsubmit: find }, h("label", { for: "prefix" }, "Names that begin with"), h("input", { id: "prefix", name: "prefix", autocomplete: "off", spellcheck: "false" }), h("button", null, "Show")),
    page.failure ? failed(page.failure) : !page.answer ? nothing("Reading the names of the streams…") : names.length === 0 ? nothing(page.prefix ? `No stream has a name that begins with “${page.prefix}”.` : "There are no streams yet. Make one with: daybook stream create NAME") : [
      h("ul.names", { "aria-label": "Streams" }, names.map((each) => h("li", { "data-key": each.name }, h("a", { href: `#/streams/${encodeURIComponent(each.name)}` }, each.name)))),
      (page.answer.next || page.earlier.length > 0) && h("p.pages", null, h("button", { disabled: page.earlier.length === 0, onclick: turn(page.earlier.at(-1), page.earlier.slice(0, -1)) }, "Previous"), h("button", { disabled: !page.answer.next, onclick: turn(page.answer.next, [...page.earlier, page.after]) }, "Next")),
    ],
  ];
}

// ---- one stream

async function describe(changed) {
  const { name } = one;
  try {
    const info = await request(path(name));
    if (one.name === name) Object.assign(one, { info, failure: undefined });
  } catch (failure) {
    if (one.name === name && (!one.info || failure.status === 404)) one.failure = failure; // what was read stays while the server is away
  }
  changed();
}

/** Takes the newest records as they come, until the page is left. */
async function follow(name, changed) {
  const { signal } = one.left;
  let next = Math.max(one.info.head, one.info.tail - BEFORE);
  const told = (event, data) => {
    if (event === "position") return;
    if (event === "open") one.trouble = undefined;
    if (event === "end") one.ended = "The stream is sealed: nothing follows.";
    if (event === "failure") one.trouble = data.detail;
    if (event === "message") {
      next = data.offset + 1;
      one.info.tail = Math.max(one.info.tail, next);
      if (one.paused) return;
      one.records.push(data);
      if (one.records.length > RECORDS) one.records.splice(0, one.records.length - RECORDS);
    }
    changed();
  };
  while (!signal.aborted && !one.ended && !one.failure) {
    try {
      await events(`${path(name)}/records?from=${next}`, signal, told);
    } catch (failure) {
      if (signal.aborted || failure.status === 401) return;
      one.trouble = failure.message;
    }
    if (signal.aborted || one.ended) return;
    await new Promise((again) => setTimeout(again, AGAIN_MILLIS));
    if (signal.aborted) return;
    await describe(changed);
    next = Math.max(next, one.info?.head ?? 0); // older records may have been let go meanwhile
  }
}

function single(name, changed) {
  const { info, failure } = one.name === name ? one : {}; // the first frame comes before it is asked for
  return [
    h("p", null, h("a", { href: "#/streams" }, "All streams")),
    h("h1", null, `Stream ${name}`),
    failure ? failed(failure) : !info ? nothing("Reading its record…") : [
      facts(
        ["State", info.sealed ? stateWord("CLOSED") : stateWord("OPEN")],
        ["Readable records", `${count(info.tail - info.head)}, from offset ${count(info.head)}`],
        ["Created", time(info.created)],
        ["Owner", info.owner ?? "nobody at the moment"],
      ),
      h("h2", null, "Newest records"),
      records(changed),
      !info.sealed && box(changed),
      h("h2", null, "Segments"),
      segments(info.ledgers ?? []),
    ],
  ];
}

function records(changed) {
  const pause = () => {
    one.paused = !one.paused;
    changed();
  };
  return [
    one.records.length === 0
      ? nothing(one.ended ?? one.trouble ?? "No record yet. What is appended appears here at once.")
      : h(
          "div.tail",
          { tabindex: 0, role: "log", "aria-label": "Newest records", "aria-live": "off" },
          h("ol", null, one.records.toReversed().map((record) =>
            h("li", { "data-key": String(record.offset) }, h("span.offset", null, count(record.offset)), h("span.when", null, time(record.timestamp)), h("span.value", null, record.key !== undefined && h("b", null, `${record.key} `), value(record))))),
        ),
    one.records.length > 0 && h("p", null, h("button", { onclick: pause, "aria-pressed": String(one.paused) }, one.paused ? "Resume" : "Pause"), (one.ended ?? one.trouble) && h("span.quiet", null, ` ${one.ended ?? one.trouble}`)),
  ];
}

function value(record) {
  if (record.value === null) return h("i", null, "tombstone");
  return record.text ?? h("i", null, `${bytes(Math.floor((record.value.length * 3) / 4))} that are no text`);
}

function box(changed) {
  const append = async (event) => {
    event.preventDefault();
    const form = event.target;
    const text = new FormData(form).get("text");
    const options = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ records: [{ text }] }) };
    try {
      const done = await request(`${path(one.name)}/records`, options);
      one.said = h("span", null, `Appended at offset ${count(done.firstOffset)}.`);
      form.reset();
    } catch (failure) {
      one.said = h("span.failed", null, failure.message);
    }
    changed();
  };
  return h("form.append", { onsubmit: append }, h("label", { for: "text" }, "Append a record"), h("textarea", { id: "text", name: "text", rows: 2, required: true, spellcheck: "false" }), h("p", null, h("button", null, "Append"), " ", h("span", { role: "status" }, one.said?.cloneNode(true))));
}

function segments(ledgers) {
  if (ledgers.length === 0) return nothing("It has none yet: the first append makes one.");
  return table(
    "Segments",
    [{ title: "Ledger", number: true }, { title: "State" }, { title: "From offset", number: true }, { title: "Up to", number: true }, { title: "Size", number: true }],
    ledgers.map((each) => ({
      key: String(each.ledger),
      cells: [ledgerLink(each.ledger), stateWord(each.state), each.from === undefined ? "–" : count(each.from), each.to === undefined ? "–" : count(each.to - 1), each.to === undefined ? "–" : bytes(each.bytes)],
    })),
  );
}
