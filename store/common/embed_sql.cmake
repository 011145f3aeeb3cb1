# Writes the source that defines embedded_sql(). The build runs:
#   cmake -DROOT=store "-DFILES=a.sql;b.sql" -DOUTPUT=file.cpp -P embed_sql.cmake

set(source "#include \"store/common/embedded_sql.hpp\"\n\n#include <stdexcept>\n#include <string>\n\n")
# The standard requires compilers to support only literals of 64 KiB, and Clang warns about longer ones.
string(APPEND source "#pragma GCC diagnostic ignored \"-Woverlength-strings\"\n\n")
string(APPEND source "std::string_view streamld::store::embedded_sql(std::string_view path) {\n")
foreach(file IN LISTS FILES)
  file(READ "${file}" sql)
  file(RELATIVE_PATH path "${ROOT}" "${file}")
  string(APPEND source "    if (path == \"${path}\") return R\"sql(${sql})sql\";\n")
endforeach()
string(APPEND source "    throw std::logic_error(std::string(path) + \" is not embedded\");\n}\n")
file(WRITE "${OUTPUT}" "${source}")
