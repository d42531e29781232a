// The list of under-replicated ledgers, and the progress of their re-replication.

import { h } from "./dom.js";
import { count, time } from "./format.js";
import { bookieLink, figures, findings, ledgerLink, ledgersToRepair, emptyState, pageHeader, progress, table } from "./parts.js";

export const title = () => "Repair";

export function view({ overview, repair }) {
  return [pageHeader("Repair"), h("p.quiet", null, "The auditor marks ledgers that have lost a replica, and the bookies copy their entries again."), repair?.on === undefined ? emptyState("Loading…") : page(repair, overview)];
}

function page(repair, overview) {
  // The finding of a bookie that is down says how many ledgers it affects, and when their repair starts.
  const outages = overview.findings.filter((finding) => finding.kind === "down" || finding.kind === "maintenance");
  return [
    figures(
      ["Automatic repair", repair.on ? "on" : h("strong.word.warning", null, "off")],
      ["Auditor", repair.auditor ? bookieLink(repair.auditor) : "none elected"],
      ["Ledgers to repair", ledgersToRepair(repair.ledgers, repair.risks.length)],
      ["Bookies at risk", count(new Set(repair.risks.map((risk) => risk.bookie)).size)],
    ),
    outages.length > 0 && findings(outages),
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
