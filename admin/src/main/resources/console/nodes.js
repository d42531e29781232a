// All processes of the cluster: bookies, proxies and ZooKeeper members, with their addresses, states and versions.

import { h } from "./dom.js";
import { bookieLink, consoleUrl, diskUse, emptyState, fullestDisk, pageHeader, stateBadge, table } from "./parts.js";

export const title = () => "Nodes";

export function view({ nodes, bookies }) {
  if (!nodes) return [pageHeader("Nodes"), emptyState("Loading…")];
  const disk = (node) => diskUse(fullestDisk(bookies?.bookies.find((bookie) => bookie.id === node.id)?.report?.directories ?? []));
  const adminPort = (node) => (consoleUrl(node) ? h("a", { href: consoleUrl(node) }, node.adminPort) : "–");
  const common = [
    ["Address", (node) => node.address ?? "unknown"],
    ["State", (node) => [stateBadge(node.state), node.problem && h("p.help", null, node.problem)]],
    ["Role", (node) => node.roles?.join(", ") || "–"],
    ["Version", (node) => node.version ?? "unknown"],
  ];
  const section = (heading, kind, columns, whenEmpty) => {
    const members = nodes.nodes.filter((node) => node.kind === kind);
    return [
      h("h2", null, `${heading} `, h("span.word", null, String(members.length))),
      members.length === 0
        ? emptyState(whenEmpty)
        : table(heading, columns.map(([name]) => ({ title: name })), members.map((node) => ({ key: `${node.namespace} ${node.id}`, cells: columns.map(([, cell]) => cell(node)) }))),
    ];
  };
  return [
    pageHeader("Nodes", { badge: nodes.mixedVersions && h("span.word.warning", null, "mixed versions") }),
    !nodes.current && h("p.failed", { role: "alert" }, "The metadata store is not responding. This list shows the last known state."),
    section("Bookies", "BOOKIE", [["Bookie", (node) => bookieLink(node.id)], ...common, ["Zone and rack", (node) => node.labels ?? "not set"], ["Disk used", disk], ["Admin port", adminPort]], "No bookie has joined this cluster yet. Start one with: daybook bookie start"),
    section("Proxies", "PROXY", [...common, ["Namespace", (node) => node.namespace ?? "–"], ["Admin port", adminPort]], "No proxy is running. Start one with: daybook proxy start"),
    section("ZooKeeper", "ZOOKEEPER", common, "The members of the ZooKeeper ensemble are unknown."),
  ];
}
