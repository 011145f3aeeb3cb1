#!/usr/bin/env python3
"""make_image.py ROOT ARCHITECTURE VERSION FILE: packs the directory ROOT as the container image streamld:VERSION.

FILE has the format of `docker save`, because an OCI archive cannot have a health check. Writing it needs no container
engine and no privileges. The settings must match the last stage of docker/Dockerfile.
"""

import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import time

USER_ID = 10001
SECOND = 1_000_000_000
CREATED = int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))
SETTINGS = {
    "User": f"{USER_ID}:{USER_ID}",
    "Env": ["PATH=/usr/bin"],
    "WorkingDir": "/data",
    "Volumes": {"/data": {}},
    "ExposedPorts": {"8080/tcp": {}},
    "Healthcheck": {
        "Test": ["CMD", "streamld", "health"],
        "Interval": 10 * SECOND,
        "Timeout": 5 * SECOND,
        "StartPeriod": 30 * SECOND,
    },
    "Entrypoint": ["streamld"],
    "Cmd": ["serve"],
}


def set_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = USER_ID if entry.name == "data" else 0
    entry.uname = entry.gname = ""
    entry.mtime = CREATED
    return entry


def pack_layer(root: str) -> bytes:
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        for name in sorted(os.listdir(root)):
            archive.add(os.path.join(root, name), name, filter=set_owner)
    return layer.getvalue()


def main(root: str, architecture: str, version: str, output: str) -> None:
    layer = pack_layer(root)
    config = {
        "created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(CREATED)),
        "architecture": architecture,
        "os": "linux",
        "config": SETTINGS,
        "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]},
    }
    name = f"docker.io/library/streamld:{version}"  # The full form of streamld:VERSION.
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar.gz"]}]
    files = {
        "manifest.json": json.dumps(manifest).encode(),
        "config.json": json.dumps(config).encode(),
        "layer.tar.gz": gzip.compress(layer, mtime=0),
    }
    with tarfile.open(output, "w") as archive:
        for path, content in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            archive.addfile(set_owner(entry), io.BytesIO(content))


if __name__ == "__main__":
    main(*sys.argv[1:])
