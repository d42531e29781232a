// The list of ledgers, newest first, and the detail page of one ledger with the bookies that store its entries.

import { request } from "./api.js";
import { h } from "./dom.js";
import { bytes, count, time } from "./format.js";
import { bookieLink, properties, errorMessage, ledgerLink, emptyState, pageHeader, proxyConsole, stateBadge, streamLink, table } from "./parts.js";

const page = { previousPages: [], before: undefined, response: undefined, failure: undefined };
const selected = { id: undefined, response: undefined, failure: undefined };

// The names of the streams that the displayed ledgers belong to, by stream id.
let streamNames = new Map();

export const title = ([id]) => (id === undefined ? "Ledgers" : `Ledger ${id}`);

/** Loads the data from the server each time the page is opened. */
export async function open(changed, [id], state) {
  const shown = id === undefined ? page : selected;
  if (id !== undefined && selected.id !== id) Object.assign(selected, { id, response: undefined });
  try {
    const path = id === undefined ? `/api/v2/ledgers${page.before ? `?before=${page.before}` : ""}` : `/api/v2/ledgers/${encodeURIComponent(id)}`;
    Object.assign(shown, { response: await request(path), failure: undefined });
  } catch (failure) {
    Object.assign(shown, { response: undefined, failure });
  }
  changed();
  if (state.overview.streams && shown.response) {
    streamNames = await readStreamNames(shown.response.ledgers ?? [shown.response]);
    changed();
  }
}

/** Without a name, a ledger shows the id of its stream: the stream may be deleted, or need a token to be read. */
async function readStreamNames(ledgers) {
  const ids = [...new Set(ledgers.map((ledger) => ledger.streamId).filter(Boolean))];
  if (ids.length === 0) return new Map();
  const found = ids.length === 1 ? request(`/api/v2/streams/${ids[0]}`).then(({ stream }) => [stream]) : request(`/api/v2/streams?ids=${ids}`).then(({ streams }) => streams);
  return new Map((await found.catch(() => [])).map((stream) => [stream.status.id, stream.name]));
}

/** Renders the stream of a ledger. A bookie cannot resolve names, so its console links to the console of a proxy. */
function streamOf(ledger, state) {
  if (!ledger.streamId) return h("span.quiet", null, "none");
  if (streamNames.has(ledger.streamId)) return streamLink(streamNames.get(ledger.streamId), "segments");
  const proxy = !state.overview.streams && proxyConsole(state.nodes);
  const id = h("code", { title: `The id of a stream in the namespace ${ledger.namespace}` }, ledger.streamId);
  return proxy ? h("a", { href: `${proxy}#/ledgers/${ledger.ledger}` }, id) : id;
}

export function view(state, [id], changed) {
  return id === undefined ? list(state, changed) : details(id, state);
}

function list(state, changed) {
  return [
    pageHeader("Ledgers", {
      actions: h("form.line", { onsubmit: find }, h("label", { for: "ledger" }, "Ledger id"), h("input", { id: "ledger", name: "ledger", inputmode: "numeric", pattern: "[0-9]+", required: true, autocomplete: "off", size: 12 }), h("button", null, "Open")),
    }),
    page.failure ? errorMessage(page.failure) : !page.response ? emptyState("Loading…") : rows(state, changed),
  ];
}

function find(event) {
  event.preventDefault();
  location.hash = `#/ledgers/${BigInt(new FormData(event.target).get("ledger"))}`;
}

function rows(state, changed) {
  const { ledgers, total, next } = page.response;
  if (total === 0) return emptyState("There are no ledgers yet. The first append to a stream creates one.");
  const goToPage = (before, previousPages) => () => {
    Object.assign(page, { before, previousPages });
    open(changed, [], state);
  };
  return [
    h("p.quiet", null, `${count(total)} in total, newest first.`),
    table(
      "Ledgers",
      [{ title: "Ledger", number: true }, { title: "Stream" }, { title: "State" }, { title: "Entries", number: true }, { title: "Size", number: true }, { title: "Created" }, { title: "Replication" }, { title: "Last ensemble" }],
      ledgers.map((ledger) => ({
        key: String(ledger.ledger),
        cells: ledger.state === "UNREADABLE"
          ? [ledgerLink(ledger.ledger), "–", stateBadge(ledger.state), "–", "–", "–", "–", "–"]
          : [ledgerLink(ledger.ledger), streamOf(ledger, state), stateBadge(ledger.state), ledger.state === "CLOSED" ? count(ledger.lastEntry + 1) : "–", ledger.state === "CLOSED" ? bytes(ledger.length) : "–", time(ledger.created), ledger.replication, ledger.bookies.flatMap((id, i) => [i > 0 && ", ", bookieLink(id)])],
      })),
    ),
    (next !== undefined || page.previousPages.length > 0) && h(
      "p.pages",
      null,
      h("button", { disabled: page.previousPages.length === 0, onclick: goToPage(page.previousPages.at(-1), page.previousPages.slice(0, -1)) }, "Newer"),
      h("button", { disabled: next === undefined, onclick: goToPage(next, [...page.previousPages, page.before]) }, "Older"),
    ),
  ];
}

function details(id, state) {
  const ledger = selected.id === id ? selected.response : undefined;
  return [
    pageHeader(`Ledger ${id}`, { parent: ["#/ledgers", "Ledgers"] }),
    selected.failure ? errorMessage(selected.failure) : !ledger ? emptyState("Loading…") : [
      properties(
        ["Stream", streamOf(ledger, state)],
        ["State", stateBadge(ledger.state)],
        ledger.close && ["Closed by", ledger.close === "clean" ? "its writer" : "ledger recovery"],
        ["Entries", ledger.state === "CLOSED" ? count(ledger.lastEntry + 1) : "unknown until the ledger is closed"],
        ledger.state === "CLOSED" && ["Size", bytes(ledger.length)],
        ["Created", time(ledger.created)],
        ["Replication", h("span", { title: "Ensemble size / write quorum / ack quorum" }, ledger.replication)],
        ["Checksum", ledger.digest],
      ),
      h("h2", null, "Entry placement"),
      grid(ledger, state.bookies?.bookies ?? []),
    ],
  ];
}

/** Renders a table with one row per bookie and one column per fragment. A fragment ends at an ensemble change. */
function grid(ledger, bookies) {
  const copies = Number(ledger.replication.split("/")[1]);
  const states = new Map(bookies.map((bookie) => [bookie.id, bookie.state]));
  const missing = new Map(ledger.missing.map((each) => [each.bookie, each.reasons]));
  const ids = [...new Set(ledger.fragments.flatMap((fragment) => fragment.bookies))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const ranges = ledger.fragments.map((fragment, i) => {
    const last = (ledger.fragments[i + 1]?.firstEntry ?? (ledger.state === "CLOSED" ? ledger.lastEntry + 1 : Infinity)) - 1;
    return { fragment, first: fragment.firstEntry, last, label: last === Infinity ? `from ${count(fragment.firstEntry)}` : last < fragment.firstEntry ? "none" : `${count(fragment.firstEntry)} to ${count(last)}` };
  });
  const cell = (id, { fragment, first, last }) => {
    if (!fragment.bookies.includes(id)) return h("td.none", null, h("span.screen-reader-only", null, "no entries"));
    const hints = ledger.repairHints.filter((hint) => hint.bookie === id && hint.firstEntry <= last && hint.lastEntry >= first);
    if (hints.length > 0) return h("td.lacks", null, hints.map((hint) => `may be missing ${count(hint.firstEntry)} to ${count(hint.lastEntry)}`).join(", "));
    if (missing.has(id)) return h("td.lacks", null, "copies missing");
    if (states.get(id) === "DOWN") return h("td.lacks", null, "bookie is down");
    return h("td.has", null, copies === fragment.bookies.length ? "all" : `${copies} of ${fragment.bookies.length}`);
  };
  return [
    copies < ledger.fragments[0].bookies.length && h("p.quiet", null, `Entries are striped: each is stored on ${copies} of ${ledger.fragments[0].bookies.length} bookies.`),
    h(
      "div.scroll",
      { tabindex: 0, role: "region", "aria-label": "Bookies and the entries that they store" },
      h(
        "table.grid",
        null,
        h("thead", null, h("tr", null, h("th", { scope: "col" }, "Bookie"), ranges.map((range) => h("th", { scope: "col" }, `Entries ${range.label}`)))),
        h("tbody", null, ids.map((id) => h("tr", { "data-key": id }, h("th", { scope: "row" }, bookieLink(id)), ranges.map((range) => cell(id, range))))),
      ),
    ),
  ];
}
