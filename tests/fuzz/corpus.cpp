#include "fuzz/corpus.hpp"

#include "store/common/encoding.hpp"

#include <fstream>
#include <sstream>
#include <stdexcept>

namespace streamld::fuzz {

namespace {

std::string unescaped(std::string_view text) {
    std::string bytes;
    while (!text.empty()) {
        if (text.starts_with("\\x") && text.size() >= 4) {
            bytes += static_cast<char>(std::stoi(std::string(text.substr(2, 2)), nullptr, 16));
            text.remove_prefix(4);
        } else if (text.starts_with("\\r") || text.starts_with("\\n")) {
            bytes += text[1] == 'r' ? '\r' : '\n';
            text.remove_prefix(2);
        } else {
            bytes += text.front();
            text.remove_prefix(1);
        }
    }
    return bytes;
}

void add_words(const std::string& line, corpus& to) {
    std::istringstream words(line);
    for (std::string word; words >> word;)
        to.words.push_back(unescaped(word));
}

} // namespace

corpus read_corpus(const std::string& path) {
    corpus read;
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
        const auto kind = line.substr(0, line.find(' '));
        const auto rest = line.substr(std::min(kind.size() + 1, line.size()));
        if (kind == "good" || kind == "bad")
            read.seeds.push_back({unescaped(rest), kind == "good"});
        else if (kind == "+" && !read.seeds.empty())
            read.seeds.back().bytes += unescaped(rest);
        else if (kind == "words")
            add_words(rest, read);
        else if (kind != "#" && !line.empty())
            throw std::runtime_error(path + " has an unknown kind of line: " + line);
    }
    if (read.seeds.empty() || read.words.empty())
        throw std::runtime_error(path + " needs seeds and words");
    return read;
}

std::string escaped(std::string_view bytes) {
    std::string text;
    for (const char c : bytes) {
        if (c == '\r' || c == '\n')
            text += c == '\r' ? "\\r" : "\\n";
        else if (c < ' ' || c > '~' || c == '\\')
            text += "\\x" + store::to_hex({&c, 1});
        else
            text += c;
    }
    return text;
}

} // namespace streamld::fuzz
