// The list of under-replicated ledgers, and the progress of their re-replication.

import { h } from "./dom.js";
import { count, time } from "./format.js";
import { bookieLink, properties, ledgerLink, emptyState, progress, table } from "./parts.js";

export const title = () => "Repair";

export function view({ repair }) {
  return [h("h1", null, "Repair"), repair?.on === undefined ? emptyState("Loading…") : page(repair)];
}

function page(repair) {
  return [
    properties(
      ["Automatic repair", repair.on ? "on" : h("strong.word.warning", null, "off")],
      ["Auditor", repair.auditor ? bookieLink(repair.auditor) : "none elected"],
      ["Ledgers to repair", count(repair.ledgers)],
    ),
    repair.risks.length > 0 &&
      table(
        "Bookies whose copies are at risk",
        [{ title: "Bookie" }, { title: "Problem" }],
        repair.risks.map((risk) => ({ key: `${risk.bookie} ${risk.kind}`, cells: [bookieLink(risk.bookie), risk.problem] })),
      ),
    repair.ledgers === 0
      ? emptyState(unmarked(repair))
      : [
          progress(repair.progress, "ledger"),
          table(
            "Ledgers to repair",
            [{ title: "Ledger", number: true }, { title: "Reason" }, { title: "Since" }],
            repair.marks.map((mark) => ({
              key: String(mark.ledger),
              cells: [ledgerLink(mark.ledger), mark.missing.map((each) => h("div", null, "Bookie ", bookieLink(each.bookie), " ", each.reasons.join(" and ") || "is missing copies")), mark.since ? time(mark.since) : "–"],
            })),
          ),
          repair.marks.length < repair.ledgers && h("p.quiet", null, `Showing the first ${count(repair.marks.length)}.`),
        ],
  ];
}

/** The absence of marks proves nothing while a bookie is at risk or the metadata store is unavailable. */
function unmarked(repair) {
  if (repair.allCopies) return "No under-replicated ledgers are known.";
  if (repair.risks.length > 0) return "No ledger is marked for repair, but the ledgers on the bookies above are under-replicated.";
  if (repair.hintedLedgers > 0) return "Missing copies were reported. They are repaired once their fragment is sealed.";
  return "The metadata store is not responding, so the replication state is unknown.";
}
