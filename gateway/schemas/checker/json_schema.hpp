#pragma once
// checker/ says whether JSON fits a JSON Schema (PROTOCOL.md, "Schemas"). valijson judges the
// keywords, one at a time. Every step into a subschema comes back here, where work and depth are
// bounded, references are followed, and faults get their pointers.
//
// A schema that is ready for use. Immutable; any thread.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::schemas {

inline constexpr std::size_t faults_max = 20;

struct fault {
    std::string pointer; // Into the payload (RFC 6901).
    std::string detail;
};

struct schema_graph;

class json_schema {
public:
    /// Throws std::invalid_argument, whose text says what cannot be used, and where.
    explicit json_schema(std::string_view text);

    /// As `true` and `{}` do.
    [[nodiscard]] bool takes_anything() const noexcept;

    /// Empty if it fits, else at most faults_max. Takes its work from `steps_left`; what needs more
    /// does not fit.
    [[nodiscard]] std::vector<fault> check(std::string_view json, std::int64_t& steps_left) const;

private:
    std::shared_ptr<const schema_graph> graph_;
};

} // namespace streamld::schemas
