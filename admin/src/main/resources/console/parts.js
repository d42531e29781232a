// Components and helpers that several pages share.

import { h } from "./dom.js";
import { count, duration, percent, plural, span } from "./format.js";

/**
 * Renders a table, which becomes a list of cards on narrow screens. Columns are { title, number }, where number aligns
 * the column to the right; a column that can be sorted also has the properties of sortable() in listing.js. Rows are
 * { key, cells, marked }, where marked highlights the row.
 */
export function table(label, columns, rows) {
  const heading = (column) =>
    h(column.number ? "th.number" : "th", { scope: "col", "aria-sort": column.order }, column.onSort ? h("button.sort", { onclick: column.onSort }, column.title) : column.title);
  return h(
    "table",
    { "aria-label": label },
    h("thead", null, h("tr", null, columns.map(heading))),
    h(
      "tbody",
      null,
      rows.map((row) =>
        h(
          row.marked ? "tr.marked" : "tr",
          { "data-key": row.key },
          row.cells.map((cell, i) =>
            h(columns[i].number ? "td.number" : "td", { "data-title": columns[i].title }, h("div", null, cell))),
        )),
    ),
  );
}

/** Renders a sentence in place of missing content. */
export const emptyState = (sentence) => h("p.nothing", null, sentence);

/** Renders the message of a failed request. */
export const errorMessage = (failure) => h("p.failed", { role: "alert" }, failure.message);

/** Renders [name, value] pairs as a definition list. Falsy arguments are skipped. */
export const properties = (...pairs) =>
  h("dl.facts", null, pairs.filter(Boolean).map(([name, value]) => h("div", null, h("dt", null, name), h("dd", null, value))));

/** Renders the title of a page, with the link [href, label] to its parent page and buttons on the right. */
export const pageHeader = (heading, { parent, badge, actions } = {}) =>
  h("div.page-header", null, h("div", null, parent && h("a.parent", { href: parent[0] }, parent[1]), h("div.line", null, h("h1", null, heading), badge)), actions && h("div.line", null, actions));

/** Renders [name, value, note] triples as a row of key figures. */
export const figures = (...all) =>
  h("dl.figures", null, all.filter(Boolean).map(([name, value, note]) => h("div", null, h("dt", null, name), h("dd", null, value), note && h("dd.note", null, note))));

/** Renders the used share of a disk as a bar and a percentage. All pages use it, so that they show the same figure. */
export function diskUse(disk) {
  if (!(disk?.totalBytes > 0)) return "–";
  const used = percent(disk.totalBytes - disk.freeBytes, disk.totalBytes);
  return h("span.gauge", null, h("span.track", { "aria-hidden": "true" }, h("span", { style: { width: used } })), used);
}

/** Formats the number of marked ledgers. While a bookie is at risk, 0 would wrongly suggest that nothing needs repair. */
export const ledgersToRepair = (marked, bookiesAtRisk) => (marked === 0 && bookiesAtRisk > 0 ? "pending" : count(marked));

/** Renders a consumer's lag, which stands out unless it is 0. */
export const lag = (records) => h(records > 0 ? "strong" : "span.quiet", null, count(records));

export const streamHref = (name, ...rest) => `#/streams/${[name, ...rest].map(encodeURIComponent).join("/")}`;

export const streamLink = (name, ...rest) => h("a.name", { href: streamHref(name, ...rest) }, name);

export const topicHref = (name, ...rest) => `#/topics/${[name, ...rest].map(encodeURIComponent).join("/")}`;

export const topicLink = (name, ...rest) => h("a.name", { href: topicHref(name, ...rest) }, name);

/** Returns the console of the first registered proxy that has an admin port, or undefined. */
export function proxyConsole(nodes) {
  const proxy = nodes?.nodes?.find((node) => node.kind === "PROXY" && consoleUrl(node));
  return proxy && consoleUrl(proxy);
}

/** Returns the URL of a node's console. A node does not publish its scheme, so this page's scheme is assumed. */
export const consoleUrl = (node) => (node.kind !== "ZOOKEEPER" && node.adminPort ? `${location.protocol}//${node.adminPort}/console/` : undefined);

/** Returns the directory with the smallest share of free space, or undefined if no directory reports its size. */
export const fullestDisk = (directories) =>
  directories.filter((disk) => disk.totalBytes > 0).sort((a, b) => a.freeBytes / a.totalBytes - b.freeBytes / b.totalBytes)[0];

export const bookieLink = (id) => h("a", { href: `#/bookies/${encodeURIComponent(id)}` }, id);

export const ledgerLink = (id) => h("a", { href: `#/ledgers/${id}` }, String(id));

const STATES = {
  WRITABLE: ["ok", "writable"],
  READ_ONLY: ["note", "read-only"],
  DOWN: ["critical", "down"],
  OPEN: ["ok", "open"],
  CLOSED: ["plain", "closed"],
  IN_RECOVERY: ["warning", "in recovery"],
  UNREADABLE: ["critical", "unreadable"],
  NEXT: ["plain", "prepared"],
  UP: ["ok", "up"],
  NO_QUORUM: ["critical", "no quorum"],
  HELD: ["ok", "held"],
  RELEASED: ["plain", "not held"],
  EXPIRED: ["warning", "expired"],
  LOST: ["critical", "lost"],
  LOSS_ACCEPTED: ["warning", "loss accepted"],
};

/** Renders a state as coloured text. The text alone is enough to tell the states apart. */
export function stateBadge(name) {
  const [kind, word] = STATES[name] ?? ["plain", name.toLowerCase()];
  return h(`span.word.${kind}`, null, word);
}

/** Renders a progress bar from the remaining count (left), its peak (most) and the time of the peak (mostAt). */
export function progress({ left, most, mostAt }, unit) {
  const done = most - left;
  const seconds = (Date.now() - mostAt) / 1000;
  const estimate = done > 0 && left > 0 ? `, about ${span((left * seconds) / done)} remaining` : "";
  return h(
    "div.progress",
    null,
    h("progress", { max: Math.max(1, most), value: most === 0 ? 1 : done, "aria-label": `${done} of ${most} ${unit}s done` }),
    h("span", null, left === 0 ? `no ${unit} left` : `${plural(left, unit)} left${estimate}`),
  );
}

const SEVERITIES = { CRITICAL: ["critical", "Critical"], WARNING: ["warning", "Warning"], NOTE: ["note", "Note"] };

/** Renders health findings in the given order, each with its severity, description, advice and duration. */
export const findings = (all) =>
  h(
    "ol.findings",
    { "aria-label": "Findings" },
    all.map((each) => {
      const [kind, word] = SEVERITIES[each.severity];
      return h(
        "li",
        { "data-key": `${each.kind} ${each.bookie} ${each.directory}` },
        h(`span.word.${kind}`, null, word),
        h("div", null, h("p.sentence", null, withBookieLink(each)), each.advice && h("p.quiet", null, each.advice), each.command && h("p", null, h("code", null, each.command))),
        h("p.quiet.since", null, duration(each.since, each.orEarlier)),
      );
    }),
  );

/** Returns the sentence of a finding, with the bookie's name turned into a link. */
function withBookieLink({ sentence, bookie }) {
  const at = bookie ? sentence.toLowerCase().indexOf(`bookie ${bookie.toLowerCase()}`) : -1;
  if (at < 0) return sentence;
  const end = at + "bookie ".length + bookie.length;
  return [sentence.slice(0, at), h("a", { href: `#/bookies/${encodeURIComponent(bookie)}` }, sentence.slice(at, end)), sentence.slice(end)];
}
