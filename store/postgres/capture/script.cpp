#include "store/postgres/capture/script.hpp"

#include "store/common/embedded_sql.hpp"

namespace streamld::store::postgres {

namespace {

/// The result does not depend on standard_conforming_strings.
std::string text_literal(const std::string& text) {
    std::string literal = text.find('\\') == std::string::npos ? "'" : "E'";
    for (const char c : text)
        literal.append(c == '\'' || c == '\\' ? 2 : 1, c);
    return literal + "'";
}

std::string boolean_literal(bool value) {
    return value ? "true" : "false";
}

std::string array_literal(const std::vector<std::string>& texts) {
    std::string list;
    for (const std::string& text : texts)
        list.append(list.empty() ? "" : ", ").append(text_literal(text));
    return "ARRAY[" + list + "]";
}

std::string spec_sql(const capture_plan& plan) {
    return "ROW(" + text_literal(plan.stream) + ", " + boolean_literal(plan.is_template()) + ", " +
           array_literal(plan.address_columns()) + ", " + array_literal(plan.columns) + ", " +
           text_literal(conditions_json(plan.conditions)) + ")::streamld.capture_spec";
}

/// Earlier releases saved the default rule without the guard. The key in `meta` makes this run
/// once, so that a later opt-out stays. It precedes the installation, because the rule of a new
/// capture is somebody else's. A gateway's role can change a rule only through the function.
std::string rule_guard_sql(const capture_plan& plan) {
    const std::string scope = text_literal(plan.streams().low);
    return "INSERT INTO streamld.meta (key, value) VALUES ('capture_guarded:' || " + scope +
           ", '1') ON CONFLICT DO NOTHING;\nPERFORM streamld.set_retention(" +
           (plan.is_template() ? "prefix" : "stream") +
           " => name, age => age, guard_consumers => true, keep_latest => true)\n"
           "FROM streamld.retention_rule\nWHERE FOUND AND is_prefix = " +
           boolean_literal(plan.is_template()) + " AND name = " + scope +
           " AND age = 86400 AND keep_latest AND NOT keep_from_snapshot\n"
           "    AND coalesce(count, bytes, expire_after, expire_at, tombstone_age, close_after) IS "
           "NULL\n    AND " +
           text_literal(plan.stream) +
           " IN (SELECT stream FROM streamld.capture UNION ALL SELECT stream FROM "
           "streamld.capture_record);\n";
}

/// keep_latest protects the rows after the capture is removed, and marks the prefix as a capture's.
std::string retention_rule_sql(const capture_plan& plan) {
    return "INSERT INTO streamld.retention_rule (is_prefix, name, age, guard_consumers, "
           "keep_latest)\nVALUES (" +
           boolean_literal(plan.is_template()) + ", " + text_literal(plan.streams().low) +
           ", 86400, true, true)\nON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = "
           "true;\n";
}

/// A single statement is atomic in any client, with or without a transaction.
std::string single_statement(const std::string& body) {
    std::string quote = "$streamld$";
    while (body.find(quote) != std::string::npos)
        quote.insert(1, "_");
    return "DO " + quote + "\nBEGIN\n" + body + "END\n" + quote + ";\n";
}

std::string shared_statements() {
    std::string sql;
    for (const std::string file :
         {"queue",
          "encode",
          "fingerprint",
          "state",
          "indexes",
          "progress",
          "streams",
          "append",
          "relay",
          "trigger",
          "load",
          "compare",
          "install"})
        sql.append(embedded_sql("postgres/capture/" + file + ".sql")).append("\n");
    return sql;
}

std::string hidden_prefix_sql(const capture_plan& plan) {
    return text_literal("capture_hidden:" + plan.stream) + " || chr(9)";
}

/// The condition that a row of streamld.meta says when a column of the plan was hidden; see
/// capture_protect_columns().
std::string is_hidden_sql(const capture_plan& plan) {
    return "key IN (SELECT " + hidden_prefix_sql(plan) + " || unnest(" +
           array_literal(plan.columns) + "))";
}

std::string meta_statements(const capture_plan& plan) {
    std::string sql = "DELETE FROM streamld.meta WHERE " + is_hidden_sql(plan) + ";\n";
    if (plan.sets_columns)
        sql += "INSERT INTO streamld.meta (key, value)\nSELECT " + hidden_prefix_sql(plan) +
               " || attname, '" + std::to_string(plan.chosen_at) +
               "'\nFROM streamld.capture_record, pg_attribute\nWHERE stream = " +
               text_literal(plan.stream) + " AND attrelid = " + text_literal(plan.table.name) +
               "::regclass AND attname = ANY (columns) AND attname <> ALL (" +
               array_literal(plan.columns) + " || " + array_literal(plan.address_columns()) +
               ")\nON CONFLICT DO NOTHING;\n";
    const std::string dropping = text_literal("capture_dropping:" + plan.stream);
    if (plan.history != history_step::none)
        sql += "DELETE FROM streamld.meta WHERE key = " + dropping + ";\n";
    if (plan.history == history_step::begin_drop)
        sql += "INSERT INTO streamld.meta (key, value) VALUES (" + dropping + ", '1');\n";
    return sql;
}

std::string refusal_sql(const std::string& query, const std::string& reason) {
    return "IF EXISTS (" + query + ") THEN\n    RAISE EXCEPTION 'streamld: " + reason +
           "';\nEND IF;\n";
}

/// The command has made these checks only in its own database.
std::string check_statements(const capture_plan& plan) {
    std::string sql = "PERFORM streamld.capture_check_scope(\n    " + spec_sql(plan) + ",\n    " +
                      text_literal(plan.selection) + ", " +
                      text_literal(conditions_json(plan.former_conditions)) + ", " +
                      boolean_literal(plan.sets_columns) + ", " +
                      boolean_literal(plan.sets_conditions) + ");\n";
    // Times of equal length compare correctly as text, and other values are not numbers.
    sql += refusal_sql(
        "SELECT FROM streamld.meta WHERE " + is_hidden_sql(plan) + " AND value > '" +
            std::to_string(plan.chosen_at) + "'",
        "the stream has other columns now, so print this script again with --columns"
    );
    if (plan.is_new && !plan.sets_conditions && !plan.is_template())
        sql += refusal_sql(
            "SELECT FROM pg_class WHERE oid = " + text_literal(plan.table.name) +
                "::regclass AND relrowsecurity\n    AND " + text_literal(plan.stream) +
                " NOT IN (SELECT stream FROM streamld.capture_record)",
            "the table has row-level security, so print this script again with --where"
        );
    if (plan.is_template())
        sql += "PERFORM streamld.capture_check_tenants(" + capture_arguments_sql(plan) + ", " +
               boolean_literal(plan.sets_columns) + ");\n";
    return sql;
}

std::string attach_statements(const capture_plan& plan, bool sets_rule) {
    std::string sql = meta_statements(plan) + rule_guard_sql(plan) +
                      "PERFORM streamld.capture_attach(" + capture_arguments_sql(plan) +
                      ",\n    '" + plan.name + "', " + text_literal(plan.selection) + ", " +
                      text_literal(plan.given_name) + ", " + boolean_literal(plan.moves) + ", " +
                      boolean_literal(!plan.is_refresh) + ");\n";
    if (!plan.is_refresh)
        sql += "DELETE FROM streamld.capture_failure WHERE stream = " + text_literal(plan.stream) +
               ";\n";
    return sets_rule ? sql + retention_rule_sql(plan) : sql;
}

} // namespace

std::string shared_capture_sql() {
    return single_statement(shared_statements());
}

std::string add_capture_indexes_sql() {
    return "SET LOCAL streamld.add_indexes = on;\n" +
           single_statement(std::string(embedded_sql("postgres/capture/indexes.sql")));
}

std::string capture_arguments_sql(const capture_plan& plan) {
    return text_literal(plan.table.name) + ",\n    " + spec_sql(plan);
}

std::string attach_capture_sql(const capture_plan& plan, bool sets_rule) {
    return single_statement(attach_statements(plan, sets_rule));
}

std::string install_capture_sql(const capture_plan& plan) {
    return single_statement(
        shared_statements() + check_statements(plan) + attach_statements(plan, true) +
        "PERFORM streamld.capture_load(" + capture_arguments_sql(plan) + ");\n" +
        (plan.drops_history
             ? "PERFORM streamld.capture_drop_history(" + text_literal(plan.stream) + ");\n"
             : "")
    );
}

std::string remove_capture_sql(const capture_plan& plan) {
    return single_statement(
        "IF to_regclass('streamld.capture') IS NOT NULL THEN\n    PERFORM "
        "streamld.capture_remove(" +
        text_literal(plan.stream) + ", '" + plan.name + "');\nEND IF;\n"
    );
}

} // namespace streamld::store::postgres
