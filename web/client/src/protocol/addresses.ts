/** Below the user's URL, unless an answer says otherwise. `{...}` stands for a name. */
const usual = {
  events: "streams/{stream}/events",
  consumer: "streams/{stream}/consumers/{consumer}",
  "websocket-replication": "replication",
};

const link = /[<"]([^<>"]+)[>"]; *rel="https:\/\/openfaster\.org\/streamld#([\w-]+)"/g;

const originOf = (url: string | URL) => new URL(url).origin.replace(/^ws/, "http");

/**
 * Where the gateway has what. To ask for that first would keep a page waiting: the client begins with the usual places, and
 * goes on with those that the answers link to.
 */
export class Addresses {
  /** The gateway's URL, with a slash at its end. */
  readonly base: string;
  readonly #told = new Map<string, { readonly template: string; readonly from: string }>();

  constructor(base: string) {
    this.base = base;
  }

  /** Links that a proxy removed, or a page may not read, change nothing. None leads a token to another origin. */
  learn({ headers, url }: Response, asked: string): void {
    const from = url || asked; // One that a program has made has no URL.
    const links = `${headers.get("Link")}, ${headers.get("Link-Template")}`;
    for (const [, template = "", relation = ""] of links.matchAll(link)) {
      try {
        const isOurs = originOf(new URL(template, from)) === originOf(this.base);
        if (isOurs) this.#told.set(relation, { template, from });
      } catch {
        // No address at all.
      }
    }
  }

  find(relation: keyof typeof usual, names: Readonly<Record<string, string>> = {}): string {
    const { template, from } = this.#told.get(relation) ?? {
      template: usual[relation],
      from: this.base,
    };
    const path = template.replace(/{(\w+)}/g, (_, name) => encodeURIComponent(names[name] ?? ""));
    return new URL(path, from).href;
  }
}
