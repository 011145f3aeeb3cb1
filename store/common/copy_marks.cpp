#include "store/common/copy_marks.hpp"

#include <charconv>

namespace streamld::store {

std::string adoption_record(const std::string& previous_epoch, offset_t head) {
    return previous_epoch + ' ' + std::to_string(head);
}

bool is_shared_history(std::string_view record, const std::string& epoch, offset_t position) {
    if (!record.starts_with(epoch + ' ')) return false;
    record.remove_prefix(epoch.size() + 1);
    offset_t head = -1;
    std::from_chars(record.data(), record.data() + record.size(), head);
    return position <= head;
}

} // namespace streamld::store
