"""A real gateway, a proxy that injects faults in front of it, and a server that identifies connections."""

import http.client
import os
import queue
import socket
import ssl
import subprocess
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PROGRAM = os.path.abspath(os.environ["STREAMLD_BIN"])


class Gateway:
    def __init__(self, *options, secret=None):
        self._directory = tempfile.TemporaryDirectory(prefix="streamld-python-")
        self.path = Path(self._directory.name)
        # A socket that is bound but does not listen keeps other tests from getting the port during a restart.
        self._reservation = socket.socket()
        self._reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._reservation.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._reservation.getsockname()[1]}"
        self.url = f"http://{self.address}"
        self._options = ["--listen", self.address, *options]
        if secret:
            (self.path / "jwt.key").write_bytes(secret)
            self._options += ["--jwt-keys", "jwt.key"]
        self.start()

    def start(self):
        with open(self.path / "log", "a") as log:
            command = [PROGRAM, "serve", *self._options]
            self._process = subprocess.Popen(command, cwd=self.path, env={}, stdout=subprocess.PIPE, stderr=log)
        assert any(b"listening on" in line for line in self._process.stdout), (self.path / "log").read_text()

    def stop(self):
        self._process.terminate()
        self._process.communicate()

    def kill(self):
        self._process.kill()
        self._process.wait()
        self._process.stdout.close()

    def command(self, *arguments):
        environment = {"STREAMLD_URL": self.url}
        result = subprocess.run([PROGRAM, *arguments], cwd=self.path, env=environment, capture_output=True, text=True)
        assert result.returncode == 0, result.stderr

    def close(self):
        self.kill()
        self._reservation.close()
        self._directory.cleanup()


class ProxyHandler(BaseHTTPRequestHandler):
    def handle_request(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.request_count += 1
        action = self.server.faults.pop(0) if self.server.faults else forward
        action(self)

    do_GET = do_POST = do_PUT = handle_request

    def ask_gateway(self):
        connection = http.client.HTTPConnection(self.server.gateway.address)
        connection.request(self.command, self.path, self.body, dict(self.headers))
        response = connection.getresponse()
        content = response.read()
        connection.close()
        return response.status, dict(response.headers), content

    def respond(self, status, headers, content):
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(content)}.items():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)


def forward(handler):
    handler.respond(*handler.ask_gateway())


def lose_response(handler):
    handler.ask_gateway()


def stay_silent(handler):
    handler.rfile.read()


def html_page(status, headers=None):
    return lambda handler: handler.respond(status, headers or {}, b"<h1>A proxy's page</h1>")


class Proxy(ThreadingHTTPServer):
    """Applies one of `faults` to each request, and forwards the requests when none is left."""

    def __init__(self, gateway, faults):
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.gateway = gateway
        self.faults = list(faults)
        self.request_count = 0
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class PortHandler(ProxyHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.respond(201, {}, b'{"stream":"a","sequence":%d}' % self.client_address[1])

    def finish(self) -> None:
        super().finish()
        self.server.closed_ports.put(self.client_address[1])


class PortServer(ThreadingHTTPServer):
    """Responds to a publish with the client's port as the sequence number."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), PortHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.closed_ports: queue.Queue[int] = queue.Queue()
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *exception: object) -> None:
        self.shutdown()
        self.server_close()
