#include "schemas/checker/own_keywords.hpp"

#include "schemas/checker/values.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace streamld::schemas {

keyword among(const boost::json::array& values, std::string detail) {
    std::set<std::string> identities;
    std::size_t bulk_max = 0;
    for (const auto& each : values) {
        std::string identity;
        append_identity(identity, each);
        identities.insert(std::move(identity));
        bulk_max = std::max(bulk_max, bulk_of(each));
    }
    const mismatch what = values.size() == 1 ? mismatch::constant : mismatch::other;
    return [=](walk& way, const boost::json::value& value) {
        const std::size_t bulk = bulk_of(value);
        const bool may_fit = bulk <= bulk_max;
        way.spend(bulk / (may_fit ? 32 : 256));
        std::string identity;
        if (may_fit) append_identity(identity, value);
        if (!identities.contains(identity)) way.fail(detail, what);
    };
}

keyword matching(pattern wanted, std::string detail) {
    return [=](walk& way, const boost::json::value& value) {
        if (value.is_string() && !wanted.is_found_in(value.get_string(), way)) way.fail(detail);
    };
}

keyword multiple_of(double divisor, std::string detail) {
    const bool is_whole = divisor == std::trunc(divisor) && divisor < 0x1p63;
    return [=](walk& way, const boost::json::value& value) {
        if (!value.is_number()) return;
        const double times = value.to_number<double>() / divisor;
        const bool fits = is_whole && value.is_int64()
                              ? value.get_int64() % static_cast<std::int64_t>(divisor) == 0
                              : std::abs(times - std::round(times)) <= std::abs(times) * 1e-15;
        if (!fits) way.fail(detail);
    };
}

keyword unique_items() {
    return [](walk& way, const boost::json::value& value) {
        if (!value.is_array()) return;
        way.spend(bulk_of(value) / 8);
        std::map<std::string, std::size_t> seen;
        for (std::size_t i = 0; i < value.get_array().size() && !way.has_enough(); ++i) {
            std::string identity;
            append_identity(identity, value.at(i));
            const auto first = seen.emplace(std::move(identity), i).first->second;
            if (first != i) way.fail_at(std::to_string(i), "repeats item " + std::to_string(first));
        }
    };
}

keyword containing(node_id node, std::int64_t least, std::int64_t most) {
    return [=](walk& way, const boost::json::value& value) {
        if (!value.is_array()) return;
        const auto count = std::ranges::count_if(value.get_array(), [&](const auto& item) {
            return way.fits(node, item);
        });
        if (count < least) way.fail("has too few items that fit contains");
        if (count > most) way.fail("has too many items that fit contains");
    };
}

keyword with_names(node_id node) {
    return [=](walk& way, const boost::json::value& value) {
        if (!value.is_object()) return;
        for (const auto& member : value.get_object()) {
            way.spend(member.key().size() / 64);
            boost::json::value name = member.key();
            std::ranges::replace(name.get_string(), '\0', nul_stand_in);
            if (!way.fits(node, name))
                way.fail_at(member.key(), "has a name that does not fit propertyNames");
        }
    };
}

keyword with_members(member_rules rules) {
    return [rules = std::move(rules)](walk& way, const boost::json::value& value) {
        if (!value.is_object()) return;
        for (const auto& member : value.get_object()) {
            const std::string_view name = member.key();
            way.spend(1 + name.size() / 256);
            bool is_known = rules.named.contains(name);
            for (const auto& [wanted, node] : rules.by_pattern) {
                if (!wanted.is_found_in(name, way)) continue;
                is_known = true;
                way.require_at(name, node, member.value());
            }
            if (!is_known && rules.for_others)
                way.require_at(name, *rules.for_others, member.value());
        }
    };
}

} // namespace streamld::schemas
