# Starts transactions with BEGIN IMMEDIATE. Only versions of the sqlite3 gem before 1.6.9 need this.

require "sqlite3"

SQLite3::Database.prepend(Module.new do
  def transaction(mode = :immediate)
    super
  end
end)
