// The list of bookies, and the detail page of one bookie.

import { h } from "./dom.js";
import { bytes, count, millis, percent } from "./format.js";
import { bookieLink, properties, findings, fullestDisk, emptyState, stateBadge, table } from "./parts.js";

export const title = (id) => (id === undefined ? "Bookies" : `Bookie ${id}`);

export function view({ overview, bookies }, id) {
  if (!bookies) return emptyState("Loading…");
  if (id === undefined) return [h("h1", null, "Bookies"), list(bookies.bookies, overview?.findings ?? [])];
  const bookie = bookies.bookies.find((each) => each.id === id);
  return [h("p", null, h("a", { href: "#/bookies" }, "All bookies")), h("h1", null, `Bookie ${id}`), bookie ? details(bookie, overview?.findings ?? []) : emptyState(`Bookie ${id} is not a member of this cluster.`)];
}

const COLUMNS = [
  { title: "Bookie" },
  { title: "State" },
  { title: "Sync p50", number: true },
  { title: "Sync p99", number: true },
  { title: "Entries/s", number: true },
  { title: "Bytes/s", number: true },
  { title: "Write cache used", number: true },
  { title: "Free space", number: true },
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
    ? [millis(worst?.syncP50Millis), millis(worst?.syncP99Millis), count(report.received?.entriesPerSecond), bytes(report.received?.bytesPerSecond), percent(report.writeCache?.bytes, report.writeCache?.maxBytes), percent(fullest?.freeBytes, fullest?.totalBytes)]
    : Array(6).fill("–");
  return { key: bookie.id, marked: slow, cells: [bookieLink(bookie.id), badges, ...figures] };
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
      table("Directories", [{ title: "Directory" }, { title: "Free space", number: true }, { title: "Disk size", number: true }, { title: "Percent free", number: true }],
        (report.directories ?? []).map((disk) => ({ key: disk.path, marked: disk.failed, cells: [[h("span.path", null, disk.path), disk.failed && [" ", h("strong.word.warning", null, "failed")]], bytes(disk.freeBytes), bytes(disk.totalBytes), percent(disk.freeBytes, disk.totalBytes)] }))),
      h("details", null, h("summary", null, "Full status (JSON)"), h("pre", { tabindex: 0 }, JSON.stringify(report, null, 2))),
    ],
  ];
}
