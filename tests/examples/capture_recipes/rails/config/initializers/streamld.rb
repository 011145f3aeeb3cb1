# Keeps streamld's SQLite tables out of schema.rb, and defines run_capture for migrations that include CaptureScript.

ActiveRecord::SchemaDumper.ignore_tables += [/\Astreamld_/]

module CaptureScript
  def run_capture(name)
    script = File.read(File.expand_path("../../db/capture/#{name}", __dir__))
    sqlite = connection.adapter_name == "SQLite"
    unless connection.table_exists?(sqlite ? "streamld_meta" : "streamld.meta")
      return warn("Skipped #{name}: the database has no streamld store")
    end
    # On SQLite, execute would run only the first statement.
    sqlite ? connection.raw_connection.execute_batch(script) : connection.execute(script)
  end
end
