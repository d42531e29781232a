// The dialog that prompts for the admin token.

import { h } from "./dom.js";

/** Shows the dialog with the server's error message. Resolves to the entered token, or to null if the user cancels. */
export function askForToken(reason) {
  return new Promise((resolve) => {
    const field = h("input", { id: "token", type: "password", required: true, autocomplete: "off", "aria-describedby": "token-why" });
    const onSubmit = (event) => {
      event.preventDefault();
      dialog.close(field.value.trim());
    };
    const dialog = h(
      "dialog",
      { "aria-labelledby": "token-title" },
      h(
        "form",
        { onsubmit: onSubmit },
        h("h2", { id: "token-title" }, "Admin token required"),
        h("p", { id: "token-why" }, reason),
        h("label", { for: "token" }, "Token"),
        field,
        h("p.pages", null, h("button", null, "Continue"), h("button", { type: "button", onclick: () => dialog.close("") }, "Cancel")),
      ),
    );
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue || null);
    });
    document.body.append(dialog);
    dialog.showModal();
  });
}
