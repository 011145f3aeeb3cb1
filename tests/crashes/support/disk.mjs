// A disk with a cache, as a model that follows a trace. It promises no more than POSIX: a file's bytes and size are safe once
// the file is synced, its name or its removal once the folder is.

const sector_bytes = 512;

function changed(content, changes) {
  const room = Buffer.alloc(changes.reduce((most, { offset, bytes }) => Math.max(most, offset + bytes.length), content.length));
  let size = content.copy(room);
  for (const { call, offset, bytes } of changes) {
    if (call === "truncate") room.fill(0, offset);
    size = call === "truncate" ? offset : Math.max(size, offset + bytes.copy(room, offset));
  }
  return room.subarray(0, size);
}

function bySector(change) {
  if (change.call === "truncate") return [change];
  const parts = [];
  for (let from = 0; from < change.bytes.length; ) {
    const offset = change.offset + from;
    const to = from + sector_bytes - (offset % sector_bytes);
    parts.push({ call: "write", offset, bytes: change.bytes.subarray(from, to) });
    from = to;
  }
  return parts;
}

const fileOf = (content) => ({ content, synced: [], unsynced: [] });

export class Disk {
  #files = new Map();
  #syncedNames = new Map();
  /** How many sectors, truncations and names the power cuts have taken. */
  dropped = 0;

  follow({ call, target, offset = 0, bytes = Buffer.alloc(0) }) {
    if (target === "folder") {
      this.#syncedNames = new Map(this.#files);
    } else if (call === "remove") {
      this.#files.delete(target);
    } else {
      if (!this.#files.has(target)) this.#files.set(target, fileOf(Buffer.alloc(0)));
      const file = this.#files.get(target);
      if (call === "sync") file.synced.push(...file.unsynced.splice(0));
      else if (call !== "create") file.unsynced.push({ call, offset, bytes });
    }
  }

  /** What a program would read now; undefined where there is no such file. */
  read(target) {
    const file = this.#files.get(target);
    return file && changed(file.content, [...file.synced, ...file.unsynced]);
  }

  /** `survives()` is asked for each name, truncation and sector of a write that is not safe. */
  cutPower(survives) {
    const isKept = () => {
      if (survives()) return true;
      this.dropped += 1;
      return false;
    };
    const left = new Map();
    for (const name of new Set([...this.#files.keys(), ...this.#syncedNames.keys()])) {
      const [now, safe] = [this.#files.get(name), this.#syncedNames.get(name)];
      const file = now === safe || isKept() ? now : safe;
      if (file) left.set(name, fileOf(changed(file.content, [...file.synced, ...file.unsynced.flatMap(bySector).filter(isKept)])));
    }
    this.#files = left;
    this.#syncedNames = new Map(left);
  }
}
