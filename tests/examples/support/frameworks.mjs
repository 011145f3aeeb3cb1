// Projects that are prepared as docs/guides/capture-migrations.md says. Frameworks are slow to load, so each project is
// one process, which reads commands and prints their results as lines of JSON:
//
//   add_migration VERSION OPERATIONS     writes the next migration file
//   migrate VERSION, roll_back VERSION   runs the framework's migrations
//   begin, pragma NAME, commit           uses a transaction as the application does
//   describe_schema                      returns what autogenerate or a schema dump finds (not in Django)

import { spawn } from "node:child_process";
import { cp } from "node:fs/promises";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { openManualPage } from "../../support/manual_page.mjs";
import { needsCommand, python } from "../../support/tools.mjs";
import { Inbox } from "../../support/wait.mjs";

// With an index on `total`, every version of Django rebuilds a SQLite table to drop that column.
export const django = {
  name: "Django",
  command: [python, "django_project.py"],
  skip: () => needsCommand(python, "-c", "import django, psycopg2"),
  createTable: (table, model = table) => `CreateModel("${model}", [("id", AutoField(primary_key=True)), ("status", TextField()),
    ("total", IntegerField(null=True, db_index=True)), ("card", TextField(null=True))], {"db_table": "${table}"})`,
};

export const alembic = {
  name: "Alembic",
  command: [python, "alembic_project.py"],
  skip: () => needsCommand(python, "-c", "import alembic, psycopg2"),
  createTable: (table) => `op.create_table("${table}", Column("id", Integer, primary_key=True), Column("status", Text),
    Column("total", Integer), Column("card", Text))`,
};

export const rails = {
  name: "Rails",
  command: ["ruby", "rails_project.rb"],
  skip: () => needsCommand("ruby", "-e", 'gem "activerecord"; gem "sqlite3"; gem "pg"'),
  createTable: (table) => `create_table(:${table}) { |t| t.text :status; t.integer :total; t.text :card }`,
};

const recipes = fileURLToPath(new URL("../capture_recipes", import.meta.url));

/** Copies the framework's files that belong to the migration `version`, or by default those that belong to none. */
function copyRecipe(framework, dir, version) {
  const filter = (path) => !/\.(py|rb)$/.test(path) || /^\d+/.exec(basename(path))?.[0] === version;
  return cp(join(recipes, framework.name.toLowerCase()), dir, { recursive: true, filter });
}

/** Copies the files that the guide lists, apart from the migrations, and starts the framework in the guide's directory. */
export async function openProject(t, framework, store) {
  const guide = await openManualPage(t, "docs/guides/capture-migrations.md", { replace: { $STORE: store } });
  await cp(join(recipes, "capture_script.py"), join(guide.dir, "capture_script.py"));
  await copyRecipe(framework, guide.dir);

  const [program, file] = framework.command;
  const child = spawn(program, [fileURLToPath(new URL(`frameworks/${file}`, import.meta.url)), store], {
    cwd: guide.dir,
    env: { ...process.env, PYTHONPATH: guide.dir, PYTHONDONTWRITEBYTECODE: "1" },
  });
  t.after(() => child.kill("SIGKILL"));
  const results = new Inbox();
  const project = {
    guide,
    stderr: "",
    copyMigration: (version) => copyRecipe(framework, guide.dir, version),
    async call(...command) {
      child.stdin.write(`${JSON.stringify(command)}\n`);
      return JSON.parse(await results.next(command.join(" ")));
    },
    async apply(version, operations) {
      await project.call("add_migration", version, operations);
      await project.call("migrate", version);
    },
  };
  createInterface(child.stdout).on("line", (line) => results.push(line));
  child.stderr.on("data", (bytes) => (project.stderr += bytes));
  child.on("close", () => results.end(`${project.stderr}\n${framework.name} exited`));
  return project;
}
