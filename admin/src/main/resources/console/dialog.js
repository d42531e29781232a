// Modal forms that change something. They ask for the admin token if this tab does not have it yet.

import { hasToken, setToken } from "./api.js";
import { h, show } from "./dom.js";
import { errorMessage } from "./parts.js";
import { tokenField } from "./token.js";

/** Renders a labelled control. The control is a select if it has options, and otherwise the given tag. */
export function field(name, label, { help, options, tag = "input", ...attributes } = {}) {
  const common = { id: `field-${name}`, name, "aria-describedby": help && `help-${name}` };
  const control = options
    ? h("select", common, options.map((option) => h("option", { selected: option === attributes.value }, option)))
    : h(tag, { ...common, autocomplete: "off", spellcheck: "false", ...attributes });
  return h("div.field", null, h("label", { for: common.id }, label), control, help && h("p.help", { id: `help-${name}` }, help));
}

/**
 * Opens a dialog with the content that fields() renders. On submission it calls submit(values), and closes when that
 * succeeds. A failure is shown in the dialog, which keeps the input.
 */
export function openDialog({ heading, fields, action, destructive, submit }) {
  const dialog = h("dialog", { "aria-labelledby": "dialog-title" });
  let failure;
  let busy = false;
  let asksForToken = !hasToken();
  const onSubmit = async (event) => {
    event.preventDefault();
    if (busy) return;
    const { token, ...values } = Object.fromEntries(new FormData(event.target));
    if (token) setToken(token.trim());
    busy = true;
    draw();
    try {
      await submit(values);
      dialog.close();
    } catch (error) {
      failure = error;
      asksForToken = !hasToken();
    }
    busy = false;
    draw();
  };
  const draw = () =>
    show(
      dialog,
      h(
        "form",
        { onsubmit: onSubmit },
        h("h2", { id: "dialog-title" }, heading),
        h("div.fields", null, fields()),
        h("div", null, asksForToken && tokenField(failure), failure && failure.status !== 401 && errorMessage(failure)),
        h("p.line.buttons", null, h("button", { type: "button", onclick: () => dialog.close() }, "Cancel"), h(destructive ? "button.primary.danger" : "button.primary", { disabled: busy }, action)),
      ),
    );
  dialog.addEventListener("close", () => dialog.remove());
  draw();
  document.body.append(dialog);
  dialog.showModal();
}

/** Opens a dialog that deletes a stream or consumer by calling remove(), once the user has typed its name. */
export const confirmDeletion = (kind, name, consequence, remove) =>
  openDialog({
    heading: `Delete ${kind} ${name}`,
    fields: () => [h("p", null, consequence), field("confirmation", `Type the name of the ${kind} to confirm`, { required: true })],
    action: "Delete",
    destructive: true,
    submit: ({ confirmation }) => (confirmation === name ? remove() : Promise.reject(new Error(`The name does not match. Type “${name}”.`))),
  });
