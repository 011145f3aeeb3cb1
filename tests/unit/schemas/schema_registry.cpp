// When the schema registry reads all schemas of the store, and when it reads only one.

#include "schemas/schema_registry.hpp"

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

namespace {

using streamld::tests::in_time;

/// The stream "old" has the schema `false`. Its row is then changed to `true` without a new stamp,
/// so the registry has the new text only after it has read all schemas again.
struct registry_fixture {
    registry_fixture() {
        refresh();
        set("old", "false");
        sql.run("UPDATE streamld_schema_rule SET schema = 'true'");
    }

    void refresh() { store.loop.await(registry.refresh(store.engine(), in_time())); }

    void set(const std::string& stream, const std::string& schema) {
        store.loop.await(registry.set(store.engine(), {{stream, false}, schema}, in_time()));
    }

    [[nodiscard]] std::string schema_for(std::string_view stream) const {
        const auto schema = registry.schema_for(stream);
        return schema ? schema->rule.schema : "none";
    }

    streamld::tests::temp_dir folder;
    streamld::tests::store_fixture store{"sqlite:" + folder.file("a.db")};
    streamld::tests::plain_sqlite sql{folder.file("a.db")};
    streamld::schemas::schema_registry registry;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(schemas_schema_registry, registry_fixture)

BOOST_AUTO_TEST_CASE(local_changes_do_not_read_other_schemas) {
    set("replaced", "true");
    set("replaced", "{}");
    set("removed", "true");
    store.loop.await(registry.remove(store.engine(), {"removed", false}, in_time()));
    refresh();

    BOOST_TEST(schema_for("replaced") == "{}");
    BOOST_TEST(schema_for("removed") == "none");
    BOOST_TEST(schema_for("old") == "false");
}

BOOST_AUTO_TEST_CASE(a_local_change_does_not_hide_a_change_by_another_process) {
    sql.run("INSERT INTO streamld_schemas (stream, schema) VALUES ('foreign', '{}')");
    set("local", "true");
    refresh();

    BOOST_TEST(schema_for("foreign") == "{}");
    BOOST_TEST(schema_for("local") == "true");
    BOOST_TEST(schema_for("old") == "true");
}

BOOST_AUTO_TEST_SUITE_END()
