// The worker's clients. Each has one credential for its whole life, and is closed when its last member leaves.

import { createClient } from "../client.js";
import type { InternalOptions } from "../connection/settings.js";
import type { Carrier } from "../readers/reader.js";
import { withTimeout } from "../scheduling/timers.js";
import type { Client, ClientOptions, ConnectionStatus, OffsetSaved } from "../types.js";

export interface PooledClient extends Client, Carrier {
  saveInEpoch(
    stream: string,
    consumer: string,
    offset: number,
    epoch: string | undefined,
  ): Promise<OffsetSaved>;
}

/** The options that all tabs of a worker have in common. */
export interface WorkerOptions extends Pick<ClientOptions, "transport" | "retry"> {
  readonly url: URL;
  readonly hasToken: boolean;
}

export interface Member {
  onStatus(status: ConnectionStatus): void;
  /** The gateway has rejected the credential. The member must leave before it returns. */
  onRefused(reason: string): void;
}

interface Group {
  readonly client: PooledClient;
  readonly members: Set<Member>;
}

const probeTimeoutMs = 5000;

export class Pool {
  readonly options: WorkerOptions;
  readonly #groups = new Map<unknown, Group>();
  #requiresCredentials = false;

  constructor(options: WorkerOptions) {
    this.options = options;
  }

  /** Returns the client for a token. The membership lasts until the signal aborts. */
  async join(member: Member, token: string | undefined, signal: AbortSignal) {
    // Without a token, a cookie or a proxy can identify the user. Scripts can see neither, so the member stays alone.
    const key = token !== undefined || (await this.#isGatewayOpen()) ? token : member;
    if (signal.aborted) return undefined;
    const group = this.#groups.get(key) ?? this.#createGroup(token);
    this.#groups.set(key, group);
    group.members.add(member);
    signal.addEventListener("abort", () => {
      group.members.delete(member);
      if (group.members.size > 0) return;
      this.#groups.delete(key);
      group.client.close();
    });
    return group.client;
  }

  #createGroup(token: string | undefined): Group {
    const members = new Set<Member>();
    const options: InternalOptions = {
      ...this.options,
      ...(this.options.hasToken && { token: token ?? (() => undefined) }),
      onRefused(reason) {
        for (const member of members) member.onRefused(reason);
      },
    };
    const client = createClient(options) as PooledClient;
    client.onStatus((status) => {
      for (const member of members) member.onStatus(status);
    });
    return { client, members };
  }

  /**
   * Only an open gateway accepts an invalid token, and a login proxy rejects a request without cookies. Success is not
   * cached, because the gateway can restart with authentication.
   */
  async #isGatewayOpen(): Promise<boolean> {
    if (this.#requiresCredentials) return false;
    const response = await withTimeout(probeTimeoutMs, (signal) =>
      fetch(`${this.options.url}streamld/status?access_token=probe`, {
        method: "HEAD",
        cache: "no-store",
        credentials: "omit",
        redirect: "error",
        signal,
      }),
    ).catch(() => undefined);
    this.#requiresCredentials ||= response?.status === 401;
    return response?.status === 200 && response.headers.get("Content-Type") === "application/json";
  }
}
