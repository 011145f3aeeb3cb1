#pragma once
// Deletions, rules and attributes as one connection sees them, inside its caller's transaction. A
// store that has not got their tables yet reads as one that has none.

#include "store/engine.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

class life_tables {
public:
    struct deletion {
        offset_t head = 0;
        std::int64_t change = 0; // See streamld_stream.changed.
    };

    explicit life_tables(connection& db) noexcept;

    /// The newest of this name, also where the stream was made again; all zero where there is none.
    [[nodiscard]] deletion deletion_of(const std::string& stream);
    void delete_stream(const std::string& stream);

    [[nodiscard]] std::vector<retention_rule>
    rules(bool of_prefixes, const std::string& from, std::size_t limit);
    [[nodiscard]] std::optional<retention_rule> rule_of(const std::string& stream);
    void set_rule(const retention_scope& scope, const retention_rule& limits);
    void remove_rule(const retention_scope& scope);

    [[nodiscard]] stream_attributes
    attributes(std::int64_t stream_id, const std::vector<std::string>& names);
    void set_attributes(std::int64_t stream_id, const stream_attributes& attributes);

private:
    connection& db_;
    late_statement find_deletion_, delete_stream_;
    late_statement list_rules_, save_rule_, remove_rule_;
    late_statement find_attribute_, save_attribute_;
};

} // namespace streamld::store::sqlite
