# An Active Record project around the files of the guide. ../frameworks.mjs describes the commands.

require "active_record"
require "fileutils"
require "json"

Dir["./config/initializers/*.rb"].each { |path| require path }
store = ARGV.first
ActiveRecord::Base.establish_connection(store.start_with?("sqlite:") ? "#{store.sub(":", "3:")}?timeout=5000" : store)
ActiveRecord::Migration.verbose = false
connection = ActiveRecord::Base.connection
FileUtils.mkdir_p("db/migrate")

# Rails 7.2 has moved these functions from the connection to its pool.
owner = connection.respond_to?(:migration_context) ? connection : connection.pool
migrate = ->(version) { owner.migration_context.migrate(version.to_i).size }
commands = {
  add_migration: lambda do |version, operations|
    File.write("db/migrate/#{version}_change#{version}.rb", <<~RUBY)
      class Change#{version} < ActiveRecord::Migration[6.1]
        def up
          #{operations.join("\n")}
        end
      end
    RUBY
  end,
  migrate: migrate,
  roll_back: migrate,
  begin: -> { connection.begin_db_transaction },
  commit: -> { connection.commit_db_transaction },
  pragma: ->(name) { connection.select_value("PRAGMA #{name}") },
  describe_schema: -> { ActiveRecord::SchemaDumper.dump(owner, StringIO.new).string },
}

$stdout.sync = true
$stdin.each_line do |line|
  name, *arguments = JSON.parse(line)
  puts JSON.generate(commands.fetch(name.to_sym).call(*arguments))
end
