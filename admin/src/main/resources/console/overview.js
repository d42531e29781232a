// The start page: the cluster's health, its current problems, journal sync latency, load and disk space.

import { h } from "./dom.js";
import { bytes, count, millis, percent, plural } from "./format.js";
import { bookieLink, properties, findings, fullestDisk, emptyState } from "./parts.js";

export const title = () => "Overview";

export function view({ overview, bookies }) {
  if (!overview) return emptyState("Loading…");
  return [
    health(overview, bookies),
    overview.findings.length > 0 && findings(overview.findings),
    bookies && syncs(bookies.bookies, overview.findings),
    bookies && [h("h2", null, "Load and disk space"), h("p.quiet", null, "Write rates count every copy. One ledger entry holds a batch of records."), load(overview, bookies.bookies)],
  ];
}

function health(overview, bookies) {
  const { writable, readOnly, down } = overview.bookies;
  const all = writable + readOnly + down;
  const problems = overview.findings.filter((finding) => finding.severity !== "NOTE").length;
  // The health of the disks is unknown until a status request to a bookie has completed.
  const polled = bookies?.bookies.some((bookie) => bookie.report || bookie.silence);
  const waiting = problems === 0 && !polled && writable + readOnly > 0;
  const healthyTitle = waiting ? "Checking the bookies…" : "The cluster is healthy";
  const counts = [[writable, "writable"], [readOnly, "read-only"], [down, "down"]].filter(([number]) => number > 0);
  return h(
    `div.health.${waiting ? "waiting" : overview.health.toLowerCase()}`,
    { role: "status" },
    h("h1", null, problems === 0 ? healthyTitle : capitalize(plural(problems, "problem"))),
    h("p", null, all === 0 ? "No bookie has joined the cluster yet." : `${capitalize(plural(all, "bookie"))}: ${counts.map(([number, word]) => `${number} ${word}`).join(", ")}.`),
  );
}

const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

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
          h("thead", null, h("tr", null, ["Bookie", "Journal directory", "p50", "p99", "p50 (solid) and p99 (faint)"].map((name, i) => h(i === 2 || i === 3 ? "th.number" : "th", { scope: "col" }, name)))),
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

function load(overview, bookies) {
  const reports = bookies.map((bookie) => bookie.report).filter(Boolean);
  const sum = (of) => reports.reduce((total, report) => total + (of(report) ?? 0), 0);
  const fullest = fullestDisk(reports.flatMap((report) => report.directories ?? []));
  return properties(
    ["Ledger entries written", `${count(sum((report) => report.received?.entriesPerSecond))}/s`],
    ["Bytes written", `${bytes(sum((report) => report.received?.bytesPerSecond))}/s`],
    ["Fullest disk", fullest ? `${percent(fullest.freeBytes, fullest.totalBytes)} free` : "–"],
    ["Ledgers to repair", h("a", { href: "#/repair" }, count(overview.ledgersToRepair), overview.bookiesAtRisk > 0 && ` (${plural(overview.bookiesAtRisk, "bookie")} at risk)`)],
    ["Running operations", h("a", { href: "#/operations" }, count(overview.operations))],
  );
}
