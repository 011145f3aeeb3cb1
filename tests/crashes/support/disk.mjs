// A disk with a cache, as a model that follows a trace. It promises no more than POSIX: a file's bytes and size are safe once
// the file is synced, its name, its renaming or its removal once the folder is.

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
  for (let from = 0; from < change.bytes.length;) {
    const offset = change.offset + from;
    const to = from + sector_bytes - (offset % sector_bytes);
    parts.push({ call: "write", offset, bytes: change.bytes.subarray(from, to) });
    from = to;
  }
  return parts;
}

const fileOf = (content, inode) => ({ content, inode, synced: [], unsynced: [] });

export class Disk {
  #files = new Map();
  #syncedNames = new Map();
  /** Each is [name, file], or [name] for a removal. */
  #unsyncedNames = [];
  /** How many sectors, truncations and names the power cuts have taken. */
  dropped = 0;

  follow({ call, target, offset = 0, bytes = Buffer.alloc(0) }) {
    if (target === "folder") {
      this.#syncNames();
    } else if (call === "remove") {
      this.#setName(target);
    } else if (call === "rename") {
      this.#setName(target, Object.assign(this.#files.get("draft"), { inode: offset }));
      this.#setName("draft");
    } else {
      if (call === "create" || !this.#files.get(target)) this.#setName(target, fileOf(Buffer.alloc(0)));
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

  /** Only a file that got its name by a rename has an inode number. */
  inodeOf(target) {
    return this.#files.get(target)?.inode;
  }

  /** `survives(name)` is asked for each change of a name, truncation and sector of a write that is not safe. */
  cutPower(survives) {
    const isKept = (name) => {
      if (survives(name)) return true;
      this.dropped += 1;
      return false;
    };
    const names = new Map([...this.#syncedNames, ...this.#unsyncedNames.filter(([name]) => isKept(name))]);
    this.#files = new Map();
    for (const [name, file] of names) {
      if (!file) continue;
      const kept = file.unsynced.flatMap(bySector).filter(() => isKept(name));
      this.#files.set(name, fileOf(changed(file.content, [...file.synced, ...kept]), file.inode));
    }
    this.#syncNames();
  }

  #setName(name, file) {
    this.#files.set(name, file);
    this.#unsyncedNames.push([name, file]);
  }

  #syncNames() {
    this.#syncedNames = new Map(this.#files);
    this.#unsyncedNames = [];
  }
}
