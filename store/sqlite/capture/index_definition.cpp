#include "store/sqlite/capture/index_definition.hpp"

#include <algorithm>
#include <cctype>
#include <strings.h>

namespace streamld::store::sqlite {

namespace {

bool is_same_word(const std::string& one, const std::string& other) {
    return ::strcasecmp(one.c_str(), other.c_str()) == 0;
}

bool is_word_byte(unsigned char c) {
    return c >= 128 || std::isalnum(c) != 0 || c == '_' || c == '$';
}

bool is_quote_mark(char c) {
    return c == '"' || c == '\'' || c == '`';
}

/// Removes the first token from `sql`. A comment or a line break becomes a space.
std::string take_sql_token(std::string_view& sql) {
    const auto end_of = [&](std::string_view mark, std::size_t from) {
        const auto at = sql.find(mark, from);
        return at == std::string_view::npos ? sql.size() : at + mark.size();
    };
    const bool is_comment = sql.starts_with("--") || sql.starts_with("/*");
    const char first = sql.front();
    std::size_t size = 0;
    if (is_comment) {
        size = end_of(first == '-' ? "\n" : "*/", 2);
    } else if (first == '[') {
        size = end_of("]", 1);
    } else if (is_quote_mark(first)) {
        while (size < sql.size() && sql[size] == first)
            size = end_of(sql.substr(0, 1), size + 1);
    } else {
        while (size < sql.size() && is_word_byte(sql[size]))
            ++size;
    }
    const std::string token(sql.substr(0, std::max<std::size_t>(size, 1)));
    sql.remove_prefix(token.size());
    return is_comment || std::isspace(static_cast<unsigned char>(first)) != 0 ? " " : token;
}

std::string unquote_token(const std::string& token) {
    if (token.front() == '[') return token.substr(1, token.size() - 2);
    if (!is_quote_mark(token.front())) return token;
    std::string word;
    for (std::size_t at = 1; at + 1 < token.size(); at += token[at] == token.front() ? 2 : 1)
        word += token[at];
    return word;
}

std::string without_sort_order(std::string term, const std::string& last_token) {
    term.erase(term.find_last_not_of(' ') + 1);
    if (is_same_word(last_token, "ASC") || is_same_word(last_token, "DESC"))
        term.resize(term.size() - last_token.size());
    return term;
}

std::string without_qualifiers(std::string_view sql) {
    std::string plain;
    while (!sql.empty()) {
        const auto token = take_sql_token(sql);
        const auto first = static_cast<unsigned char>(token.front());
        const bool is_name = (is_word_byte(first) || token.size() > 1) && std::isdigit(first) == 0;
        if (is_name && sql.starts_with('.'))
            sql.remove_prefix(1);
        else
            plain += token;
    }
    return plain;
}

} // namespace

bool index_definition::mentions(const std::string& column) const {
    return std::ranges::any_of(words, [&](const auto& word) { return is_same_word(word, column); });
}

index_definition parse_index_definition(std::string_view sql) {
    index_definition index;
    while (!sql.empty() && take_sql_token(sql) != "(") {
    }
    std::string term;
    std::string last_token;
    for (int depth = 1; depth > 0 && !sql.empty();) {
        const auto token = take_sql_token(sql);
        if (token == "(") ++depth;
        if (token == ")") --depth;
        if (depth == 0 || (depth == 1 && token == ",")) {
            index.terms.push_back(without_sort_order(term, last_token));
            term.clear();
            continue;
        }
        term += token;
        if (token != " ") last_token = token;
        index.words.push_back(unquote_token(token));
    }
    while (!sql.empty() && !is_same_word(take_sql_token(sql), "WHERE")) {
    }
    index.condition = without_qualifiers(sql);
    while (!sql.empty())
        index.words.push_back(unquote_token(take_sql_token(sql)));
    return index;
}

} // namespace streamld::store::sqlite
