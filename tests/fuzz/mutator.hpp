// Blind mutations of a corpus. They depend on nothing but the corpus: the standard fixes the
// numbers of std::mt19937, and no expression draws two of them. One thread.
#pragma once

#include "fuzz/corpus.hpp"

#include <random>

namespace streamld::fuzz {

class mutator {
public:
    /// `from` outlives it.
    explicit mutator(const corpus& from) : from_(from) {}

    /// A seed with one to three changes.
    [[nodiscard]] std::string next();

private:
    [[nodiscard]] std::size_t below(std::size_t bound) { return numbers_() % bound; }

    [[nodiscard]] const std::string& any_seed();
    [[nodiscard]] std::string any_part_of(const std::string& bytes);
    [[nodiscard]] std::string replacement_in(const std::string& bytes);
    void change(std::string& bytes);

    const corpus& from_;
    std::mt19937 numbers_;
};

} // namespace streamld::fuzz
