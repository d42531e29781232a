// The list of operator commands that are in effect on bookies, with the command that undoes each.

import { h } from "./dom.js";
import { time } from "./format.js";
import { bookieLink, emptyState, pageHeader, progress, table } from "./parts.js";

export const title = () => "Operations";

export function view({ operations }) {
  return [
    pageHeader("Operations"),
    h("p.quiet", null, "Operator commands that are in effect on bookies."),
    !operations
      ? emptyState("Loading…")
      : operations.operations.length === 0
        ? emptyState("No operations are running. Drains, read-only flags and maintenance windows appear here.")
        : table(
            "Operations",
            [{ title: "Bookie" }, { title: "Operation" }, { title: "Progress" }, { title: "Command to undo" }],
            operations.operations.map((each) => ({
              key: each.bookie + each.operation,
              cells: [bookieLink(each.bookie), each.operation, each.progress ? progress(each.progress, "ledger") : each.until ? ["ends ", time(each.until)] : "–", h("code", null, each.undoneBy)],
            })),
          ),
  ];
}
