#!/usr/bin/env python3
"""Which folder may include which. The table below is the rule; CONTRIBUTING.md explains it."""

import re
from graphlib import TopologicalSorter

from sources import ROOT, cpp_files, finish

# Each directory of the hub may include those before it.
HUB_LAYERS = ["hub/common", "hub/views", "hub/reads", "hub/live", "hub", "hub/stream", "hub/pattern"]
BELOW_HUB = {"encoding", "metrics", "base", "store"}
HUB = BELOW_HUB | set(HUB_LAYERS)
BELOW_API = HUB | {"buckets", "delivery", "mirror", "rules", "retention", "schemas", "schemas/checker", "auth", "net"}
EXCHANGE = BELOW_API | {"api/http", "api/services", "api/exchange"}
ADMITTED = EXCHANGE | {"api/publish", "api/read"}
SUBJECTS_OF_API = {f"api/{name}" for name in "streams rules status http_reads websocket durable site".split()}
BELOW_RESOURCES = ADMITTED | SUBJECTS_OF_API
BELOW_CONFIG = BELOW_RESOURCES | {"api", "http_client"}
BELOW_CLI = BELOW_CONFIG | {"config", "server"}
COMMANDS = {"cli/client", "cli/doctor", "cli/store"}

STORE_BASE = {"store", "store/backend", "store/common"}
BELOW_ENGINES = STORE_BASE | {"store/capture", "store/transfer"}

# The lowest directory of each engine, which has its connection to the database.
DRIVERS = {"postgres": "store/postgres/libpq", "sqlite": "store/sqlite/file"}
# The subjects of each engine, with the others that each may include.
SUBJECTS = {
    "postgres": {
        "schema": [],
        "watch": ["schema"],
        "read": ["watch"],
        "capture": ["schema", "watch"],
        "append": ["read"],
        "retention": ["append", "read", "watch"],
        "admin": ["append", "capture", "read", "schema"],
    },
    "sqlite": {
        "schema": [],
        "capture": ["schema"],
        "read": ["capture"],
        "watch": ["capture", "read", "schema"],
        "append": ["capture", "read", "schema", "watch"],
        "retention": ["append", "capture", "read", "schema"],
        "admin": ["append", "read", "retention", "schema", "watch"],
    },
}

# folder: what it may include besides itself, each folder for itself and not for those in it
LAYERS = {
    "store": set(),
    "store/backend": {"store"},
    "store/common": {"store", "store/backend"},
    "store/capture": STORE_BASE,
    "store/transfer": STORE_BASE,
    "store/open": BELOW_ENGINES,
    **{driver: BELOW_ENGINES for driver in DRIVERS.values()},
    **{f"store/{engine}": BELOW_ENGINES | {driver} for engine, driver in DRIVERS.items()},
    **{f"store/{engine}/{subject}": BELOW_ENGINES | {DRIVERS[engine], f"store/{engine}"}
       | {f"store/{engine}/{name}" for name in below}
       for engine, subjects in SUBJECTS.items() for subject, below in subjects.items()},
    "gateway/base": set(),
    "gateway/metrics": {"base", "store"},
    "gateway/net": {"base", "metrics"},
    "gateway/http_client": {"net", "base"},
    "gateway/encoding": {"base", "store"},
    **{f"gateway/{folder}": BELOW_HUB | set(HUB_LAYERS[:index]) for index, folder in enumerate(HUB_LAYERS)},
    "gateway/auth": {"base", "store"},
    "gateway/rules": {"store"},
    "gateway/retention": HUB | {"rules"},
    "gateway/mirror": HUB | {"http_client"},
    "gateway/buckets": HUB,
    "gateway/delivery": HUB | {"net"},
    "gateway/schemas/checker": {"base", "store"},
    "gateway/schemas": {"schemas/checker", "rules", "metrics", "base", "store"},
    "gateway/api/http": BELOW_API,
    "gateway/api/services": BELOW_API | {"api/http"},
    "gateway/api/exchange": EXCHANGE,
    "gateway/api/publish": EXCHANGE,
    "gateway/api/read": EXCHANGE,
    **{f"gateway/{folder}": ADMITTED for folder in SUBJECTS_OF_API},
    "gateway/api/resources": BELOW_RESOURCES,
    "gateway/api": BELOW_RESOURCES,
    "gateway/config": BELOW_CONFIG,
    "gateway/server": BELOW_CONFIG | {"config"},
    "gateway/cli/common": BELOW_CLI,
    **{f"gateway/{folder}": BELOW_CLI | {"cli/common"} for folder in COMMANDS},
    "gateway/cli": BELOW_CLI | COMMANDS | {"cli/common"},
    "gateway": {"base", "cli"},  # main.cpp and allocator.cpp
}

BOOST_SMALL = {"algorithm", "asio", "system", "assert", "config", "core", "throw_exception"}
# folder: the Boost libraries that it may use; the others may use any but Beast
BOOST = {
    **{folder: BOOST_SMALL | {"endian", "pfr"} for folder in LAYERS if folder.startswith("store/")},
    **{folder: BOOST_SMALL | {"json", "pfr"} for folder in BELOW_ENGINES},
    "gateway/base": BOOST_SMALL | {"intrusive", "locale", "scope_exit"},
}

# header: the files that may include it
FENCED = {
    r"<boost/beast": r"gateway/net/(.+\.cpp|websocket/stream\.hpp)",
    r"<sqlite3\.h>": r"store/sqlite/.+\.cpp",
    r"<openssl/": r"gateway/auth/(detail/.*|digest\.cpp|jwt_key(_file)?\.cpp)"
                  r"|gateway/net/(tls_identity|tls_stream)\.cpp|store/common/encoding\.cpp"
                  r"|gateway/cli/static_runtime\.cpp",
    r"<nghttp2/": r"gateway/net/http2/([^/]+\.cpp|session_callbacks\.hpp)",
    r"<pcre2\.h>": r"gateway/schemas/checker/backtracking_regex\.cpp",
    r"<re2/": r"gateway/schemas/checker/pattern\.cpp",
    r"<idn2\.h>": r"gateway/auth/origin\.cpp",
    r"<curl/": r"gateway/http_client/[^/]+\.cpp",
    r"<zlib\.h>": r"gateway/base/deflate\.cpp",
    r"<libpq-fe\.h>": r"store/postgres/libpq/[^/]+\.cpp",
}

# The public library. Its sources stand above all other directories of store/, and only programs include these headers.
LIBRARY_SOURCE = re.compile(r"store/\w+\.cpp")
LIBRARY_HEADERS = {"store/engine.hpp", "store/store.hpp"}

ENGINE_FOLDER = re.compile(r"store/(sqlite|postgres)")

# These files connect the directories of an engine, whose other files may not include them.
ENGINE_TOP = re.compile(r"store/(postgres/(postgres_engine|engine_core)|sqlite/(sqlite_engine|writer))\.[ch]pp")

# The calls that read a column by its number, and the files of the engines that may use them: the drivers, the tuned
# code of appends, pages and the journal, and two queries whose number of columns varies.
COLUMN_BY_NUMBER = re.compile(
    r"(\.|->)(read\(\w+, (row\w*|\d+), \w+\)"
    r"|(boolean|bytes|integer|integer_or_null|is_null|flag|text)\((\d|(row|column)\b))")
READS_BY_NUMBER = re.compile(
    r"store/postgres/(libpq/.*|append/append_group\.cpp|read/page_builder\.cpp)"
    r"|store/sqlite/(file/(connection|callers_statement)|staging|append/staging_merge|admin/transfer_reader"
    r"|read/(event_table|journal_table|latest_finder|page_builder)|capture/(column_matches|state))\.[ch]pp")

# Pure text functions, which every layer may include.
SHARED_TEXT = {f"store/common/{name}.hpp" for name in ("byte_search", "encoding", "file_kind", "json_text")}

# The only files that name a concrete engine. They stand above both engines.
NAME_ENGINES = re.compile(r"store/(open/\w+|capture/operations)\.cpp")

# The operations that api/ may call on the shared engine. All others are reads, which go through the shard's read_queue.
UNLIMITED_OPERATIONS = {
    "create", "delete_stream", "figures", "forget_consumer", "incidents", "lease_stream", "probe", "remove_rule",
    "rewind_consumer", "save_offset", "save_pattern_consumer", "set_rule", "sync_capture", "trim",
}

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*(<[^>]+>|"[^"]+")', re.MULTILINE)


def folder_of(path):
    parts = path.split("/")[:-1]
    while parts and "/".join(parts) not in LAYERS:
        parts.pop()
    return "/".join(parts)


def project_fault(path, folder, target):
    included = folder_of(target if target.startswith("store/") else f"gateway/{target}")
    if included == "gateway" or "/" not in target:
        return "project includes start at a layer, like \"store/event.hpp\" or \"hub/live/cursor.hpp\""
    if ENGINE_TOP.fullmatch(path) and included.startswith(folder):
        return None
    if ENGINE_TOP.fullmatch(target) and ENGINE_FOLDER.match(folder):
        return "a part of the engine may not include the engine"
    if target in LIBRARY_HEADERS and folder != "store":
        return "use the roles in store/backend/ instead of the library's interface"
    if included == folder or target in SHARED_TEXT:
        return None
    if ENGINE_FOLDER.match(included) and not ENGINE_FOLDER.match(folder):
        return None if NAME_ENGINES.fullmatch(path) else "only store/open/ may name an engine"
    if included.startswith("store/") and (LIBRARY_SOURCE.fullmatch(path) or NAME_ENGINES.fullmatch(path)):
        return None
    if included.startswith("store/") and folder.startswith("gateway"):
        included = "store"
    name = included.removeprefix("gateway/")
    return None if name in LAYERS[folder] else f"{folder} may not include {name}"


def boost_fault(folder, header):
    library = re.match(r"boost/(\w+)", header)
    if library and library.group(1) not in BOOST.get(folder, {library.group(1)}):
        return f"{folder} may not use Boost.{library.group(1)}"
    return None


def faults_in(path, text):
    folder = folder_of(path)
    for include in INCLUDE.finditer(text):
        named = include.group(1)
        fence = next((FENCED[header] for header in FENCED if re.match(header, named)), None)
        if fence:
            fault = None if re.fullmatch(fence, path) else "this library is fenced in"
        elif named.startswith('"'):
            fault = project_fault(path, folder, named[1:-1])
        else:
            fault = boost_fault(folder, named[1:-1])
        if fault:
            yield f"{path}:{text.count(chr(10), 0, include.start(1)) + 1}: {named}: {fault}"
    for call in re.finditer(r"shared\.engine\s*\.(\w+)", text):
        if folder.startswith("gateway/api") and call.group(1) not in UNLIMITED_OPERATIONS:
            yield f"{path}:{text.count(chr(10), 0, call.start()) + 1}: {call.group(1)}: read with exchange::read()"
    for use in re.finditer(r"\basio::detached\b", text):
        yield f"{path}:{text.count(chr(10), 0, use.start()) + 1}: asio::detached: let a nursery own the coroutine"
    if ENGINE_FOLDER.match(folder) and not READS_BY_NUMBER.fullmatch(path):
        for call in COLUMN_BY_NUMBER.finditer(text):
            yield f"{path}:{text.count(chr(10), 0, call.start()) + 1}: read rows as a row type"


def self_check():
    # Raises CycleError if the table lets two folders depend on each other.
    TopologicalSorter({
        (name := folder.removeprefix("gateway/")): below - {name} for folder, below in LAYERS.items()}).prepare()
    bad = [
        ("store/event.hpp", '"hub/live/cursor.hpp"'), ("store/store.cpp", '"store/sqlite/engine.hpp"'),
        ("store/store.cpp", "<sqlite3.h>"), ("store/store.cpp", "<boost/beast/http.hpp>"),
        ("store/store.cpp", "<boost/url.hpp>"), ("store/sqlite/a.hpp", "<sqlite3.h>"),
        ("store/sqlite/a.cpp", '"store/postgres/a.hpp"'), ("store/postgres/a.cpp", "<sqlite3.h>"),
        ("gateway/base/log.hpp", '"store/event.hpp"'), ("gateway/net/listener.hpp", "<boost/beast/core.hpp>"),
        ("gateway/net/listener.cpp", '"hub/hub.hpp"'), ("gateway/hub/hub.cpp", '"net/listener.hpp"'),
        ("gateway/hub/hub.cpp", '"delivery/sse_sink.hpp"'), ("gateway/hub/hub.cpp", '"frame.hpp"'),
        ("gateway/delivery/a.cpp", '"api/routes.hpp"'), ("gateway/delivery/a.cpp", '"auth/token.hpp"'),
        ("gateway/api/a.cpp", '"config/config.hpp"'), ("gateway/api/a.cpp", "<boost/beast/http.hpp>"),
        ("gateway/server/app.cpp", '"store/sqlite/engine.hpp"'), ("gateway/main.cpp", "<libpq-fe.h>"),
        ("gateway/auth/jwt.cpp", "<openssl/evp.h>"), ("gateway/auth/jwt_key.hpp", "<openssl/evp.h>"),
        ("gateway/api/exchange/a.cpp", '"api/session.hpp"'), ("gateway/api/http_reads/a.cpp", '"api/site/site.hpp"'),
        ("gateway/api/durable/a.cpp", '"api/resources/a.hpp"'), ("gateway/api/resources/a.cpp", '"api/routes.hpp"'),
        ("gateway/api/streams/a.cpp", '"api/http_reads/a.hpp"'), ("gateway/hub/hub.cpp", '"api/read/live_read.hpp"'),
        ("store/postgres/libpq/a.cpp", '"store/postgres/reader.hpp"'),
        ("store/postgres/libpq/a.cpp", '"store/sqlite/reader.hpp"'),
        ("store/postgres/reader.cpp", "<libpq-fe.h>"), ("store/sqlite/a.cpp", '"store/open/open_store.hpp"'),
        ("gateway/hub/live/a.cpp", '"hub/hub.hpp"'), ("gateway/hub/reads/a.cpp", '"hub/live/a.hpp"'),
        ("gateway/hub/hub.cpp", '"hub/stream/a.hpp"'), ("gateway/hub/common/a.hpp", '"hub/views/a.hpp"'),
        ("gateway/hub/hub.cpp", '"hub/pattern/a.hpp"'), ("gateway/encoding/a.cpp", '"hub/hub.hpp"'),
        ("gateway/config/a.cpp", '"server/a.hpp"'), ("gateway/server/a.cpp", '"cli/a.hpp"'),
        ("gateway/http_client/a.cpp", '"config/a.hpp"'), ("gateway/api/exchange/a.cpp", '"api/read/a.hpp"'),
        ("gateway/cli/client/a.cpp", '"cli/store/a.hpp"'), ("gateway/cli/doctor/a.cpp", '"cli/commands.hpp"'),
        ("gateway/cli/common/a.cpp", '"cli/client/a.hpp"'),
        ("store/postgres/a.cpp", '"store/postgres/read/a.hpp"'),
        ("store/sqlite/a.cpp", '"store/sqlite/read/a.hpp"'), ("store/sqlite/file/a.cpp", '"store/sqlite/a.hpp"'),
        ("store/sqlite/read/a.cpp", '"store/sqlite/append/a.hpp"'),
        ("store/sqlite/append/a.cpp", '"store/sqlite/writer.hpp"'),
        ("store/postgres/watch/a.cpp", '"store/postgres/append/a.hpp"'),
        ("store/postgres/a.cpp", '"store/postgres/engine_core.hpp"'),
        ("store/postgres/read/a.cpp", '"store/postgres/engine_core.hpp"'),
        ("store/store.hpp", '"store/backend/backend.hpp"'), ("store/backend/a.hpp", '"store/common/a.hpp"'),
        ("store/common/a.cpp", '"store/transfer/a.hpp"'), ("store/capture/a.cpp", '"store/open/open_store.hpp"'),
        ("store/sqlite/a.cpp", '"store/store.hpp"'), ("gateway/hub/hub.cpp", '"store/engine.hpp"'),
    ]
    good = [
        ("store/open/open_store.cpp", '"store/sqlite/engine.hpp"'), ("store/sqlite/a.cpp", "<sqlite3.h>"),
        ("store/sqlite/a.cpp", '"store/event.hpp"'),
        ("gateway/hub/hub.cpp", '"store/event.hpp"'), ("gateway/hub/hub.cpp", '"hub/live/cursor.hpp"'),
        ("gateway/delivery/a.cpp", '"net/response.hpp"'), ("gateway/main.cpp", '"cli/commands.hpp"'),
        ("gateway/api/a.cpp", "<boost/json.hpp>"), ("store/event.hpp", "<boost/json/value.hpp>"),
        ("gateway/auth/jwt_key.cpp", "<openssl/evp.h>"), ("store/common/encoding.cpp", "<openssl/evp.h>"),
        ("gateway/api/session.cpp", '"api/exchange/exchange.hpp"'), ("gateway/server/shard.cpp", '"api/session.hpp"'),
        ("gateway/api/http_reads/a.cpp", '"api/read/live_read.hpp"'),
        ("store/postgres/reader.cpp", '"store/postgres/libpq/query.hpp"'),
        ("store/postgres/libpq/result.cpp", "<libpq-fe.h>"), ("store/sqlite/a.cpp", '"store/options.hpp"'),
        ("store/postgres/engine_core.hpp", '"store/postgres/read/a.hpp"'),
    ]
    for path, header in bad:
        assert list(faults_in(path, f"#include {header}\n")), f"planted fault not seen: {path} {header}"
    assert list(faults_in("gateway/api/a.cpp", "request.shared.engine.info(name)")), "planted read not seen"
    assert list(faults_in("store/postgres/read/a.cpp", "rows.integer(0, 1)")), "planted column number not seen"
    for path, header in good:
        assert not list(faults_in(path, f"#include {header}\n")), f"false alarm: {path} {header}"


def main():
    self_check()
    files = cpp_files("store", "gateway")
    finish("check_layers", files, [
        fault for name in files for fault in faults_in(name, (ROOT / name).read_text(encoding="utf-8"))])


main()
