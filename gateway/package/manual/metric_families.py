"""Collects the metric families from a temporary gateway that has every optional metric enabled."""

import os
import re
import socket
import sqlite3
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from pathlib import Path

# With --tls-certificate, Unix sockets stay unencrypted. The upstream and the key server need not respond.
SETTINGS = """--listen unix:{directory}/gateway --store sqlite:streamld.db --shards 1 --log-level error
    --tls-certificate certificate.pem --tls-key key.pem --metrics-stream orders --retention orders*?count=0
    --mirror unix:{directory}/upstream --mirror-stream copied --revocations copied
    --tokens tokens --jwt-keys http://127.0.0.1:{port}/keys"""
TOKEN = "token-for-the-metrics"
CREATE_CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost
    -keyout key.pem -out certificate.pem"""


@dataclass
class Family:
    name: str
    help: str
    type: str = ""
    labels: dict[str, list[str]] = field(default_factory=dict)


def request(directory: str, method: str, path: str, body: str | None = None) -> str:
    connection = HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(60)
        connection.sock.connect(f"{directory}/gateway")
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        text = response.read().decode()
    if response.status >= 300:
        raise RuntimeError(f"{method} {path} failed with status {response.status}: {text}")
    return text


def create_stale_capture(program: str, path: str, environment: dict[str, str]) -> None:
    with closing(sqlite3.connect(path)) as database:
        database.executescript("CREATE TABLE items (id INTEGER PRIMARY KEY)")
        command = [os.path.abspath(program), "capture", f"sqlite:{path}", "items", "--columns", "*"]
        subprocess.run(command, env=environment, check=True, capture_output=True)
        database.executescript("DROP TABLE items")


def scrape(directory: str) -> str:
    # The consumer comes first, or the rule could delete the event that it must hold back.
    request(directory, "PUT", "/streams/orders")
    request(directory, "PUT", "/streams/orders/consumers/billing", '{"offset":0}')
    request(directory, "POST", "/streams/orders/events", "{}")
    # The gateway loads its retention rules and captures in the background.
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        text = request(directory, "GET", "/metrics")
        if 'rule="orders*"' in text and "streamld_retention_held_seconds{" in text and "problem=" in text:
            return text
        time.sleep(0.05)
    raise TimeoutError("/metrics does not show the retention rule, the consumer that holds it back, and the capture")


def parse(exposition: str) -> list[Family]:
    families: list[Family] = []
    for line in exposition.splitlines():
        if line.startswith("# HELP "):
            name, text = line.split(" ", 3)[2:]
            families.append(Family(name, text))
        elif line.startswith("# TYPE "):
            families[-1].type = line.split()[-1]
        else:
            for label, value in re.findall(r'(\w+)="([^"]*)"', line):
                values = families[-1].labels.setdefault(label, [])
                if value not in values:
                    values.append(value)
    return families


@contextmanager
def temporary_gateway(program: str) -> Iterator[str]:
    """Yields the directory that request() and scrape() take."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("STREAMLD_")}
    with tempfile.TemporaryDirectory(prefix="streamld-") as directory, socket.socket() as key_server:
        key_server.bind(("127.0.0.1", 0))
        Path(directory, "tokens").write_text(TOKEN + ' {"publish":["*"],"subscribe":["*"],"consumers":["*"]}')
        subprocess.run(CREATE_CERTIFICATE.split(), cwd=directory, check=True, capture_output=True)
        create_stale_capture(program, f"{directory}/streamld.db", environment)
        settings = (word.format(directory=directory, port=key_server.getsockname()[1]) for word in SETTINGS.split())
        command = [os.path.abspath(program), "serve", *settings]
        output, errors = subprocess.PIPE, subprocess.STDOUT
        with subprocess.Popen(command, cwd=directory, env=environment, stdout=output, stderr=errors) as gateway:
            try:
                first_line = gateway.stdout.readline() if gateway.stdout else b""
                if not first_line.startswith(b"listening on"):
                    raise RuntimeError(f"the gateway did not start: {first_line!r}")
                yield directory
            finally:
                gateway.kill()


def metric_families(program: str) -> list[Family]:
    with temporary_gateway(program) as directory:
        return parse(scrape(directory))
