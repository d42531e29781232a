// The list of bookies, and the detail page of one bookie.

import { h } from "./dom.js";
import { bytes, count, millis, percent } from "./format.js";
import { bookieLink, diskUse, properties, findings, fullestDisk, emptyState, pageHeader, stateBadge, table } from "./parts.js";

export const title = ([id]) => (id === undefined ? "Bookies" : `Bookie ${id}`);

export function view({ overview, bookies }, [id]) {
  if (!bookies) return emptyState("Loading…");
  if (id === undefined) return [pageHeader("Bookies"), h("p.quiet", null, "Rates cover the last minute. One ledger entry holds a batch of records."), list(bookies.bookies, overview?.findings ?? []), syncs(bookies.bookies, overview?.findings ?? [])];
  const bookie = bookies.bookies.find((each) => each.id === id);
  return [pageHeader(`Bookie ${id}`, { parent: ["#/bookies", "Bookies"] }), bookie ? details(bookie, overview?.findings ?? []) : emptyState(`Bookie ${id} is not a member of this cluster.`)];
}

const COLUMNS = [
  { title: "Bookie" },
  { title: "State" },
  { title: "Sync p50", number: true },
  { title: "Sync p99", number: true },
  { title: "Ledger entries/s", number: true },
  { title: "Bytes/s", number: true },
  { title: "Write cache used", number: true },
  { title: "Free space", number: true },
  { title: "Disk used", number: true },
];

function list(bookies, allFindings) {
  if (bookies.length === 0) return emptyState("No bookie has joined this cluster yet. Start one with: daybook bookie start");
  const slow = new Set(allFindings.filter((each) => each.kind === "slow-disk").map((each) => each.bookie));
  const unreachable = new Set(allFindings.filter((each) => each.kind === "silent").map((each) => each.bookie));
  return table("Bookies", COLUMNS, bookies.map((bookie) => row(bookie, slow.has(bookie.id), unreachable.has(bookie.id))));
}

function row(bookie, slow, unreachable) {
  const report = bookie.report;
  const worst = (report?.journals ?? []).reduce((most, each) => (each.syncP99Millis > (most?.syncP99Millis ?? -1) ? each : most), undefined);
  const fullest = fullestDisk(report?.directories ?? []);
  const badges = [stateBadge(bookie.state), slow && [" ", h("strong.word.warning", null, "slow disk")], unreachable && [" ", h("strong.word.warning", null, "not responding")]];
  const figures = report
    ? [millis(worst?.syncP50Millis), millis(worst?.syncP99Millis), count(report.received?.entriesPerSecond), bytes(report.received?.bytesPerSecond), percent(report.writeCache?.bytes, report.writeCache?.maxBytes), bytes(fullest?.freeBytes), diskUse(fullest)]
    : Array(7).fill("–");
  return { key: bookie.id, marked: slow, cells: [bookieLink(bookie.id), badges, ...figures] };
}

/** Renders the sync latency of all journals with bars on one scale, so that a slow disk stands out. */
function syncs(bookies, allFindings) {
  const slow = new Set(allFindings.filter((each) => each.kind === "slow-disk").map((each) => `${each.bookie} ${each.directory}`));
  // Slow journals come first. The sort is stable, so the other rows do not move between updates.
  const journals = bookies
    .flatMap((bookie) => (bookie.report?.journals ?? []).map((journal) => ({ id: bookie.id, slow: slow.has(`${bookie.id} ${journal.directory}`), ...journal })))
    .sort((a, b) => b.slow - a.slow);
  const longest = Math.max(0.01, ...journals.map((journal) => journal.syncP99Millis ?? 0));
  return [
    h("h2", null, "Journal sync latency"),
    h("p.quiet", null, "Median (p50) and 99th percentile (p99) of the last minute. Every write waits for a journal sync."),
    journals.length === 0
      ? emptyState("No bookie has reported its journals yet.")
      : h(
          "table.syncs",
          { "aria-label": "Journal sync latency in the last minute" },
          h("thead", null, h("tr", null, ["Bookie", "Journal directory", "p50", "p99", `p50 (solid) and p99 (faint), 0 to ${millis(longest)}`].map((name, i) => h(i === 2 || i === 3 ? "th.number" : "th", { scope: "col" }, name)))),
          h("tbody", null, journals.map((journal) => sync(journal, longest))),
        ),
  ];
}

function sync(journal, longest) {
  const width = (time) => ({ width: `${Math.max(0.5, (100 * (time ?? 0)) / longest)}%` });
  return h(
    journal.slow ? "tr.marked" : "tr",
    { "data-key": `${journal.id} ${journal.directory}` },
    h("th", { scope: "row" }, bookieLink(journal.id)),
    h("td.path", null, journal.directory, journal.slow && h("strong.word.warning", null, "slow disk")),
    h("td.number", { "data-title": "p50" }, !journal.syncsPerSecond ? "–" : millis(journal.syncP50Millis)),
    h("td.number", { "data-title": "p99" }, !journal.syncsPerSecond ? "–" : millis(journal.syncP99Millis)),
    h("td.bars", { "aria-hidden": "true" }, h("div.bar.tail", { style: width(journal.syncP99Millis) }), h("div.bar", { style: width(journal.syncP50Millis) })),
  );
}

function details(bookie, allFindings) {
  const report = bookie.report ?? {};
  const own = allFindings.filter((each) => each.bookie === bookie.id);
  const slow = new Set(own.filter((each) => each.kind === "slow-disk").map((each) => each.directory));
  return [
    own.length > 0 && findings(own),
    properties(
      ["State", stateBadge(bookie.state)],
      ["Address", bookie.address ?? "unknown"],
      bookie.adminPort && ["Admin port", bookie.adminPort],
      bookie.labels && ["Labels", bookie.labels],
      bookie.report && ["Ledger entries written", `${count(report.received?.entriesPerSecond)}/s`],
      bookie.report && ["Bytes written", `${bytes(report.received?.bytesPerSecond)}/s`],
      report.writeCache && ["Write cache used", `${percent(report.writeCache.bytes, report.writeCache.maxBytes)} of ${bytes(report.writeCache.maxBytes)}`],
    ),
    !bookie.report && emptyState(bookie.state === "DOWN" ? "No disk or load figures are available while the bookie is down." : bookie.silence ? "No disk or load figures are available, because this server cannot reach the bookie's admin port." : "No disk or load figures are available. Only Daybook bookies with an admin port report them."),
    bookie.report && [
      h("h2", null, "Journals"),
      table("Journals", [{ title: "Directory" }, { title: "Syncs/s", number: true }, { title: "Sync p50", number: true }, { title: "Sync p99", number: true }, { title: "Queued", number: true }],
        (report.journals ?? []).map((journal) => ({ key: journal.directory, marked: slow.has(journal.directory), cells: [[h("span.path", null, journal.directory), slow.has(journal.directory) && [" ", h("strong.word.warning", null, "slow disk")]], count(journal.syncsPerSecond), millis(journal.syncP50Millis), millis(journal.syncP99Millis), bytes(journal.queueBytes)] }))),
      h("h2", null, "Directories"),
      table("Directories", [{ title: "Directory" }, { title: "Free space", number: true }, { title: "Disk size", number: true }, { title: "Disk used", number: true }],
        (report.directories ?? []).map((disk) => ({ key: disk.path, marked: disk.failed, cells: [[h("span.path", null, disk.path), disk.failed && [" ", h("strong.word.warning", null, "failed")]], bytes(disk.freeBytes), bytes(disk.totalBytes), diskUse(disk)] }))),
      h("details", null, h("summary", null, "Full status (JSON)"), h("pre", { tabindex: 0 }, JSON.stringify(report, null, 2))),
    ],
  ];
}
