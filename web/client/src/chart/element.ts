// <streamld-chart>: connects the attributes to a feed and a view. The attributes also hold the user's choices.

import { subjectOf } from "../auth/token_change.js";
import { Feed } from "./feed.js";
import type { Access } from "./requests.js";
import { appearanceOf, formatList, parseList, type Settings, settingsOf } from "./settings.js";
import { adoptStyles } from "./styles.js";
import type { Range } from "./table.js";
import type { ChartChoices, StreamldChartElement } from "./types.js";
import { View } from "./view.js";

/** If a gateway has served this module, it is the default. Otherwise, the page's origin is. */
const defaultUrl = /^(http.*\/)streamld\/chart\.js([?#]|$)/.exec(import.meta.url)?.[1] ?? "/";
/** A server has no HTMLElement. */
const Base = globalThis.HTMLElement ?? Object;
const drawIntervalMs = 250;

export class ChartElement extends Base implements StreamldChartElement {
  static readonly observedAttributes =
    "stream match field count by time aggregate step label unit decimals since until zoom hide key keys key-prefix where token url".split(
      " ",
    );
  choices: ChartChoices | undefined;
  #token: Access["token"];
  #client: Access["client"];
  #feed: Feed | undefined;
  /** What the feed was created with. */
  #inputs: readonly unknown[] = [];
  /** The feed's client, and the `sub` of its token, or else the token or its function. */
  #user: readonly unknown[] = [];
  #view: View | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isDrawDue = false;
  #isUpdateDue = false;
  #nextDrawAt = 0;

  constructor() {
    super();
    // A property that was set before the element was defined hides its accessor.
    const { token, client } = this;
    for (const name of ["token", "client"]) Reflect.deleteProperty(this, name);
    [this.#token, this.#client] = [token, client];
  }

  get token(): Access["token"] {
    return this.#token;
  }

  set token(token) {
    this.#token = token;
    this.#requestUpdate();
  }

  get client(): Access["client"] {
    return this.#client;
  }

  set client(client) {
    this.#client = client;
    this.#requestUpdate();
  }

  connectedCallback(): void {
    this.#requestUpdate();
  }

  disconnectedCallback(): void {
    this.#requestUpdate();
  }

  attributeChangedCallback(): void {
    this.#requestUpdate();
  }

  #get(name: string): string | undefined {
    return this.getAttribute(name) ?? undefined;
  }

  /** Several changes cause one load, and moving the element causes none. */
  #requestUpdate(): void {
    if (this.#isUpdateDue) return;
    this.#isUpdateDue = true;
    queueMicrotask(() => {
      this.#isUpdateDue = false;
      if (this.isConnected) this.#update();
      else this.#stop();
    });
  }

  #update(): void {
    adoptStyles(this);
    this.#view ??= new View(this, {
      toggle: (id) => this.#toggle(id),
      zoom: (range) => this.#zoom(range),
    });
    const settings = settingsOf((name) => this.#get(name));
    // Unlike the URL constructor, a link does not throw if the address is invalid. The request then reports it.
    const { href } = Object.assign(document.createElement("a"), {
      href: this.#get("url") || defaultUrl,
    });
    const access = {
      url: href.replace(/\/?$/, "/"),
      token: this.#token || this.#get("token"),
      client: this.#client,
    };
    const inputs = [JSON.stringify(settings), ...Object.values(access)];
    if (!this.#feed || inputs.some((input, index) => input !== this.#inputs[index])) {
      this.#inputs = inputs;
      const previous = this.#feed;
      previous?.close();
      this.#feed = new Feed(access, settings, this.clientWidth || innerWidth, (mustClear) =>
        mustClear ? this.#clear() : this.#requestDraw(),
      );
      this.#feed.subject = previous?.subject;
      this.#clearForOtherUser(access);
      const seriesOf = ({ stream, match, by }: Settings) => JSON.stringify([stream, match, by]);
      if (previous && seriesOf(previous.settings) === seriesOf(settings))
        this.#feed.palette = previous.palette;
    }
    this.#draw();
  }

  #clearForOtherUser({ token, client }: Access): void {
    const user = [client, (typeof token === "string" && subjectOf(token)) || token];
    if (user.some((part, index) => part !== this.#user[index])) this.#clear();
    this.#user = user;
  }

  #clear(): void {
    this.choices = undefined;
    this.#view?.clear();
    this.#draw();
  }

  #stop(): void {
    this.#feed?.close();
    this.#view?.remove();
    this.#feed = this.#view = undefined;
    clearTimeout(this.#timer);
  }

  #requestDraw(): void {
    if (this.#isDrawDue) return;
    this.#isDrawDue = true;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#draw(), this.#nextDrawAt - performance.now());
  }

  #draw(): void {
    const feed = this.#feed;
    if (!feed) return;
    this.#isDrawDue = false;
    this.#nextDrawAt = performance.now() + drawIntervalMs;
    clearTimeout(this.#timer);
    // The period slides, and the page's colours can change, even if no event arrives.
    this.#timer = setTimeout(() => this.#draw(), 1000);
    feed.advance();
    if (!document.hidden || !feed.table)
      this.#view?.show(
        feed,
        appearanceOf((name) => this.#get(name)),
      );
    if (!feed.choices || feed.choices === this.choices) return;
    this.choices = feed.choices;
    this.dispatchEvent(new Event("choices"));
  }

  #toggle(id: string): void {
    const hidden = new Set(parseList(this.#get("hide")));
    if (!hidden.delete(id)) hidden.add(id);
    this.#change("hide", formatList([...hidden]));
  }

  #zoom(range: Range | undefined): void {
    // The end of a period is exclusive, but a selection includes a sample at its edge.
    const times =
      range && [range[0], range[1] + 1].map((time) => new Date(Math.floor(time)).toISOString());
    this.#change("zoom", times?.join("/"));
  }

  #change(name: string, value: string | undefined): void {
    if (value === this.#get(name)) return;
    if (value === undefined) this.removeAttribute(name);
    else this.setAttribute(name, value);
    this.dispatchEvent(new Event("change", { bubbles: true }));
  }
}
