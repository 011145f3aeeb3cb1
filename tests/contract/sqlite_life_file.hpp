#pragma once
// A SQLite file with an engine and another program on it.

#include "store/open/maintenance.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

namespace streamld::tests {

struct life_file {
    temp_dir directory;
    std::string path = directory.file("store.db");
    store_fixture store{path};
    plain_sqlite client{path};

    void publish_by_sql(const std::string& stream) {
        client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('" + stream + "', '1')");
    }

    void delete_by_sql(const std::string& stream) {
        client.run("INSERT INTO streamld_delete (stream) VALUES ('" + stream + "')");
    }

    int rows_in(const std::string& table) {
        return std::stoi(client.value("SELECT count(*) FROM " + table));
    }

    std::string id_of(const std::string& stream) {
        return client.value("SELECT id FROM streamld_stream WHERE name = '" + stream + "'");
    }

    void wait_for_free_ids() {
        store.loop.until([&] { return rows_in("streamld_spare_id WHERE NOT is_swept") == 0; });
    }

    [[nodiscard]] bool is_whole() const { return streamld::store::verify(path).is_whole(); }
};

} // namespace streamld::tests
