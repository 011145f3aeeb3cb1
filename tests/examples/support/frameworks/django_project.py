"""A Django project around the files of the guide. ../frameworks.mjs describes the commands."""

from pathlib import Path
from urllib.parse import urlsplit

import django
from commands import serve, store
from django.conf import settings
from django.core.management import call_command
from django.db import connection, transaction

url = urlsplit(store)
if url.scheme == "sqlite":
    database = {"ENGINE": "shop.sqlite", "NAME": url.path}
else:
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": url.path[1:], "OPTIONS": {"dsn": store}}
folder = Path("shop/migrations")
folder.mkdir(exist_ok=True)
(folder / "__init__.py").touch()
settings.configure(DATABASES={"default": database}, INSTALLED_APPS=["shop"])
django.setup()


def add_migration(version, operations):
    previous = [("shop", path.stem) for path in sorted(folder.glob("0*.py"))[-1:]]
    (folder / f"{version}_{'change' if previous else 'initial'}.py").write_text(f"""
from django.db.migrations import *
from django.db.models import *
class Migration(Migration):
    dependencies = {previous}
    operations = [{", ".join(operations)}]
""")


def migrate(version):
    call_command("migrate", "shop", version, verbosity=0)


atomic = transaction.atomic()
serve(
    add_migration=add_migration,
    migrate=migrate,
    roll_back=migrate,
    begin=atomic.__enter__,
    commit=lambda: atomic.__exit__(None, None, None),
    pragma=lambda name: connection.cursor().execute(f"PRAGMA {name}").fetchone()[0],
)
