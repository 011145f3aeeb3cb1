# Leaves the checkpoints to the gateway. Only Rails before 7.2 with SQLite before 3.51.3 needs this.

require "active_record/connection_adapters/sqlite3_adapter"

ActiveRecord::ConnectionAdapters::SQLite3Adapter.set_callback(:checkout, :after) do
  execute("PRAGMA wal_autocheckpoint = 0")
end
