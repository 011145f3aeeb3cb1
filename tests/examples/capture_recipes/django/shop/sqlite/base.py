"""A SQLite backend for Django before 5.1 that can share its file with a gateway. The busy timeout is 5 seconds."""

from django.db.backends.sqlite3 import base


class DatabaseWrapper(base.DatabaseWrapper):
    def _start_transaction_under_autocommit(self):
        self.cursor().execute("BEGIN IMMEDIATE")

    def init_connection_state(self):
        super().init_connection_state()
        self.connection.execute("PRAGMA wal_autocheckpoint = 0")
