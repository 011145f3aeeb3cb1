#pragma once
// checker/ validates JSON against a JSON Schema (docs/reference/json-schema.md). The compiler turns
// a schema into a graph of keywords, and the evaluator runs them with bounded work and depth.
//
// json_schema is a compiled schema, and the only interface of the folder. Immutable; any thread.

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

struct compiled_schema;

class json_schema {
public:
    /// Throws std::invalid_argument, whose text says what cannot be used, and where.
    explicit json_schema(std::string_view text);

    /// As `true` and `{}` do.
    [[nodiscard]] bool takes_anything() const noexcept;

    /// Describes the parts of the schema that are not checked, each with its location.
    [[nodiscard]] const std::vector<std::string>& warnings() const noexcept;

    /// Empty if it fits, else at most faults_max. Takes its work from `steps_left`; what needs more
    /// does not fit.
    [[nodiscard]] std::vector<fault>
    check(std::string_view payload, std::int64_t& steps_left) const;

private:
    std::shared_ptr<const compiled_schema> compiled_;
};

} // namespace streamld::schemas
