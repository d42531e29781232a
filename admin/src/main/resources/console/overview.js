// The cluster's health, its current problems, its key figures and, on a proxy, the charts of the last hour.

import { poll, request } from "./api.js";
import { chart, charts } from "./charts.js";
import { h } from "./dom.js";
import { bytes, capitalize, count, percent, plural } from "./format.js";
import { emptyState, figures, findings, fullestDisk, ledgersToRepair, proxyConsole } from "./parts.js";
import { whenLoaded } from "./token.js";

const CHARTS = [
  chart("Append rate", "records per second, all streams", "number", ["recordsPerSecond", "Records/s"]),
  chart("Consumer lag", "unread records, all consumers", "number", ["lag", "Records"]),
  chart("Append latency", "ledger writes of this proxy", "millis", ["appendP50Millis", "p50"], ["appendP99Millis", "p99"]),
  chart("Journal sync latency", "slowest bookie", "millis", ["syncP50Millis", "p50"], ["syncP99Millis", "p99"]),
  chart("Size of all streams", "one replica", "bytes", ["bytes", "Size"]),
  chart("Disk used", "fullest disk", "percent", ["diskUsedPercent", "Used"]),
];

// The source of the history from poll(). It is undefined on a bookie, which keeps no history.
let history;

export const title = () => "Overview";

export function open(changed, path, { overview }) {
  close();
  history = overview.streams ? poll((signal) => request("/api/v2/history", { signal }), changed) : undefined;
}

export const close = () => history?.stop();

export function view({ overview, bookies, nodes }) {
  const proxy = proxyConsole(nodes);
  return [
    health(overview, bookies),
    overview.findings.length > 0 && findings(overview.findings),
    load(overview, bookies?.bookies ?? [], nodes?.nodes ?? []),
    history
      ? whenLoaded(history, (data) => charts(data, ...CHARTS))
      : emptyState(["This is the console of a bookie. The console of a proxy also shows streams, consumers and charts. ", proxy ? h("a", { href: proxy }, "Open the console of a proxy") : "No proxy is running."]),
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

function load(overview, bookies, nodes) {
  const reports = bookies.map((bookie) => bookie.report).filter(Boolean);
  const written = reports.reduce((total, report) => total + (report.received?.bytesPerSecond ?? 0), 0);
  const fullest = fullestDisk(reports.flatMap((report) => report.directories ?? []));
  const running = nodes.filter((node) => !["DOWN", "UNKNOWN"].includes(node.state)).length;
  return figures(
    ["Nodes running", h("a", { href: "#/nodes" }, `${running} of ${nodes.length}`), "bookies, proxies, ZooKeeper"],
    ["Written to bookies", reports.length > 0 ? `${bytes(written)}/s` : "–", "all replicas"],
    ["Disk used", fullest ? percent(fullest.totalBytes - fullest.freeBytes, fullest.totalBytes) : "–", fullest && `${bytes(fullest.freeBytes)} free on the fullest disk`],
    ["Ledgers to repair", h("a", { href: "#/repair" }, ledgersToRepair(overview.ledgersToRepair, overview.bookiesAtRisk)), overview.bookiesAtRisk > 0 && `${plural(overview.bookiesAtRisk, "bookie")} at risk`],
    ["Running operations", h("a", { href: "#/operations" }, count(overview.operations))],
  );
}
