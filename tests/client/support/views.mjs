// Lists and tables as a component uses them.

import { createStreamCollection } from "../../../web/client/dist/collection.js";
import { createStreamStore } from "../../../web/client/dist/store.js";
import { until } from "../../support/wait.mjs";

/** `shown` has each different text: the error's code, the values, or "loading". */
function mount(t, store, valuesOf) {
  const shown = [];
  const unmount = store.subscribe((view) => {
    const values = valuesOf(view).sort().join();
    const text = view.error?.code ?? (values || view.state === "live" ? values : "loading");
    if (text !== shown.at(-1)) shown.push(text);
  });
  t.after(unmount);
  return { store, shown, unmount, shows: (text) => until(() => shown.at(-1) === text, `a view that shows "${text}"`) };
}

export const mountTable = (t, client, source, options) =>
  mount(t, createStreamCollection(source, { client, ...options }), ({ rows }) => [...rows.values()]);

export const mountList = (t, client, stream) => mount(t, createStreamStore(stream, { client }), ({ events }) => events.map(({ payload }) => payload));
