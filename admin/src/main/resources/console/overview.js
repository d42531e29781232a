// The first page: is the cluster well, and if not, which bookie, which disk, since when.

import { h } from "./dom.js";
import { bytes, count, millis, percent, plural } from "./format.js";
import { bookieLink, facts, findings, nothing } from "./parts.js";

export const title = () => "Overview";

export function view({ overview, bookies }) {
  if (!overview) return nothing("Waiting for the first answer of this server…");
  return [
    health(overview, bookies),
    overview.findings.length > 0 && findings(overview.findings),
    bookies && syncs(bookies.bookies, overview.findings),
    bookies && [h("h2", null, "Load and space"), load(overview, bookies.bookies)],
  ];
}

function health(overview, bookies) {
  const { writable, readOnly, down } = overview.bookies;
  const all = writable + readOnly + down;
  const wrong = overview.findings.filter((finding) => finding.severity !== "NOTE").length;
  const asked = bookies?.bookies.some((bookie) => bookie.report || bookie.silence); // until then nothing is known of disks
  const waiting = wrong === 0 && !asked && writable + readOnly > 0;
  const well = waiting ? "Asking the bookies how they are…" : "The cluster is healthy";
  const counts = [[writable, "writable"], [readOnly, "read-only"], [down, "down"]].filter(([number]) => number > 0);
  return h(
    `div.health.${waiting ? "waiting" : overview.health.toLowerCase()}`,
    { role: "status" },
    h("h1", null, wrong === 0 ? well : capital(plural(wrong, "problem"))),
    h("p", null, all === 0 ? "No bookie has joined it yet." : `${capital(plural(all, "bookie"))}: ${counts.map(([number, word]) => `${number} ${word}`).join(", ")}.`),
  );
}

const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Journals side by side: the eye finds what words name. */
function syncs(bookies, found) {
  const slow = new Set(found.filter((each) => each.kind === "slow-disk").map((each) => `${each.bookie} ${each.directory}`));
  const journals = bookies
    .flatMap((bookie) => (bookie.report?.journals ?? []).map((journal) => ({ id: bookie.id, slow: slow.has(`${bookie.id} ${journal.directory}`), ...journal })))
    .sort((a, b) => b.slow - a.slow); // the others stay in their order, so that the eye finds them again
  const longest = Math.max(0.01, ...journals.map((journal) => journal.syncP99Millis ?? 0));
  return [
    h("h2", null, "Journal syncs"),
    h("p.quiet", null, "How long they took in the last minute. Every write waits for one."),
    journals.length === 0
      ? nothing("No bookie has reported its journals yet.")
      : h(
          "table.syncs",
          { "aria-label": "Journal syncs of the last minute" },
          h("thead", null, h("tr", null, ["Bookie", "Journal", "p50", "p99", ""].map((name, i) => h(i === 2 || i === 3 ? "th.number" : "th", { scope: "col" }, name || h("span.unseen", null, "Compared"))))),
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
  const disks = reports.flatMap((report) => report.directories ?? []);
  const tightest = disks.filter((disk) => disk.totalBytes > 0).sort((a, b) => a.freeBytes / a.totalBytes - b.freeBytes / b.totalBytes)[0];
  return facts(
    ["Entries written", `${count(sum((report) => report.received?.entriesPerSecond))}/s`],
    ["Bytes written", `${bytes(sum((report) => report.received?.bytesPerSecond))}/s`],
    ["Fullest disk", tightest ? `${percent(tightest.freeBytes, tightest.totalBytes)} free` : "–"],
    ["Ledgers to repair", h("a", { href: "#/repair" }, count(overview.ledgersToRepair), overview.bookiesAtRisk > 0 && ` (${plural(overview.bookiesAtRisk, "bookie")} at risk)`)],
    ["Operations", h("a", { href: "#/operations" }, count(overview.operations))],
  );
}
